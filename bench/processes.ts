/** Memory and processor time, user and system, of processes, from Linux's /proc. */
import { readFile } from "node:fs/promises";
import type { Costs } from "./rows.ts";

/** Linux's USER_HZ, the unit of /proc's processor times, is 100 on every platform that Node runs on. */
const msPerTick = 10;
/** The kernel's placing of `utime` and `stime` among the fields after the command's name (proc(5): 14 and 15). */
const utimeField = 11;
/** Of `cutime` and `cstime`, those of children that have ended and were waited for. */
const cutimeField = 13;

function sumAt(stat: string, field: number): number {
	// The name, in parentheses, may hold anything.
	const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
	return (Number(fields[field]) + Number(fields[field + 1])) * msPerTick;
}

/** Of all threads of a process since its start, ms, from the text of its `stat`. */
export const processorMs = (stat: string): number => sumAt(stat, utimeField);

/** Of each of these processes, ms. */
export async function spentByEach(pids: readonly number[]): Promise<number[]> {
	const stats = await Promise.all(pids.map((pid) => readFile(`/proc/${pid}/stat`, "utf8")));
	return stats.map(processorMs);
}

/** Of these processes together, ms. */
export async function spentBy(pids: readonly number[]): Promise<number> {
	return (await spentByEach(pids)).reduce((sum, ms) => sum + ms, 0);
}

/** Of their main threads alone, ms. */
async function spentByMainThreads(pids: readonly number[]): Promise<number> {
	const stats = await Promise.all(pids.map((pid) => readFile(`/proc/${pid}/task/${pid}/stat`, "utf8")));
	return stats.reduce((sum, stat) => sum + processorMs(stat), 0);
}

/** A part of this name is the main threads of its processes: what more processors do not make faster. */
export const mainThread = "main thread";

/** Of this process's children that have ended, and of theirs that they waited for, ms. */
export async function spentByChildren(): Promise<number> {
	return sumAt(await readFile("/proc/self/stat", "utf8"), cutimeField);
}

/** Memory of these processes together, MiB: what several share counts once (proportional set size). */
export async function proportionalMb(pids: readonly number[]): Promise<number> {
	const texts = await Promise.all(pids.map((pid) => readFile(`/proc/${pid}/smaps_rollup`, "utf8")));
	return texts.reduce((sum, text) => sum + Number(/^Pss:\s+(\d+)/m.exec(text)?.[1]), 0) / 1024;
}

/** Resident memory of a process, MiB. */
export async function residentMb(pid: number): Promise<number> {
	return Number(/^VmRSS:\s+(\d+)/m.exec(await readFile(`/proc/${pid}/status`, "utf8"))?.[1]) / 1024;
}

/**
 * Begins to measure processes, those of a part together; call what it resolves to at the end, with the number of requests that they
 * served. Nothing where Linux's /proc is not there.
 */
export async function measureProcesses(
	parts: Readonly<Record<string, readonly number[]>>,
): Promise<(count: number) => Promise<Costs>> {
	const known = process.platform === "linux" ? Object.entries(parts) : [];
	const spent = () =>
		Promise.all(known.map(([part, pids]) => (part === mainThread ? spentByMainThreads : spentBy)(pids)));
	const before = await spent();
	return async (count) => {
		const after = await spent();
		const costs = known.map(async ([part, pids], i) => {
			const microseconds = (1000 * (after[i]! - before[i]!)) / Math.max(1, count);
			const memory = await Promise.all(pids.map(residentMb));
			return [part, { microseconds, memoryMb: memory.reduce((sum, mb) => sum + mb, 0) }] as const;
		});
		return Object.fromEntries(await Promise.all(costs));
	};
}
