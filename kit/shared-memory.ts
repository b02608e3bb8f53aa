/** Memory that threads share. */

/**
 * Copies `source` into `target`, which may be shared, from `at` on; it must fit. V8 writes to shared memory byte by byte where the two are not
 * aligned alike: `set` and `copy` take 35 µs for 64 KB, where Node's `fill` takes 2.
 */
export function copyToShared(source: Uint8Array, target: Buffer, at: number): void {
	if (source.length > 0) target.fill(source, at, at + source.length);
}
