/**
 * In a worker: memory for the chunks of long lists, which is used over. With a new Buffer for each, V8 goes through all objects again and
 * again, which took nearly half of a list's processor time.
 */
import type { ApiResponse } from "../http/types.ts";

/** As the chunks of `registry/list-text.ts`. */
const blockBytes = 64 << 10;
const mostBlocks = 64;

export interface Frame {
	readonly bytes: Buffer;
	/** All that it is written to are to be added before `settle`. Undefined: nobody needs to know. */
	readonly takers: Pick<ApiResponse, "holds">[] | undefined;
}

interface Loan {
	readonly block: Buffer;
	readonly takers: readonly Pick<ApiResponse, "holds">[];
}

export class Blocks {
	/** Oldest first. */
	readonly #lent: Loan[] = [];
	/** Their takers are not all known yet. */
	#fresh: Loan[] = [];

	/** Memory of this length, with anything in it. */
	take(length: number): Frame {
		if (length > blockBytes || length < blockBytes / 2) return { bytes: Buffer.allocUnsafe(length), takers: undefined };
		const at = this.#lent.findIndex(({ takers }) => !takers.some(({ holds }) => holds));
		const block = at < 0 ? Buffer.allocUnsafeSlow(blockBytes) : this.#lent.splice(at, 1)[0]!.block;
		const takers: Frame["takers"] = [];
		this.#fresh.push({ block, takers });
		return { bytes: block.subarray(0, length), takers };
	}

	/** What was taken has been written. A block that a slow client holds is left to it in the end. */
	settle(): void {
		if (this.#fresh.length === 0) return;
		for (const loan of this.#fresh) this.#lent.push(loan);
		this.#fresh = [];
		this.#lent.splice(0, this.#lent.length - mostBlocks);
	}
}
