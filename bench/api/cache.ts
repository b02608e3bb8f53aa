/** `barque bench cache`: what many pods cost an apiserver that starts over them, lists them, and is asked by many at once. */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { nodeArgs } from "../../cluster/launcher.ts";
import { parseCommand } from "../../kit/flags.ts";
import { greatest } from "../../kit/lists.ts";
import { showProgress } from "../../kit/progress.ts";
import { type StartedCluster, startStore } from "../clusters.ts";
import { interruption } from "../end-process.ts";
import { startEtcd } from "../etcd.ts";
import { startKubeApiserver, token } from "../kube-apiserver.ts";
import { median } from "../median.ts";
import { residentMb, spentByEach } from "../processes.ts";
import { refuse, whyNoFigures } from "../refuse.ts";
import { type LongestTurn, turnsProbe, turnText } from "../turns.ts";
import { storePods } from "./pods.ts";
import { ApiSession, Refused, streamsPerConnection } from "./session.ts";
import { startFloor } from "./systems.ts";

const command = {
	name: "barque bench cache",
	summary:
		"Writes pods to a store, starts an apiserver over it, and prints its memory and what lists and informers that start at once cost it. One system after the other. Linux only.",
	flags: {
		barque: { type: "string", default: ".", help: "Folder of the Barque to measure; empty: none." },
		"kube-apiserver": { type: "string", default: "", help: "Upstream's program, to be measured after it." },
		etcd: { type: "string", default: "etcd", help: "Its store, by path or as found on PATH." },
		pods: { type: "integer", default: 150_000, min: 100, max: 10_000_000, help: "How many." },
		"pod-size": { type: "integer", default: 4000, min: 2500, max: 100_000, help: "Bytes of each, about." },
		listed: {
			type: "integer",
			default: 10_000,
			min: 1,
			max: 1_000_000,
			help: "Pods of one namespace, which one client lists.",
		},
		lists: { type: "integer", default: 20, min: 0, max: 100_000, help: "How often it does." },
		crowd: { type: "integer", default: 100, min: 0, max: 10_000, help: "Clients that list all pods at once." },
		informers: {
			type: "integer",
			default: 0,
			min: 0,
			max: 10_000,
			help: "Watches of all pods that begin at once with what is there.",
		},
		connections: {
			type: "integer",
			min: 1,
			max: 10_000,
			help: "HTTP/2 connections over which they ask; by default as few as hold them.",
		},
		settle: {
			type: "duration",
			default: 30_000,
			help: "Wait before its memory is read: both give some back a while after their start.",
		},
		output: { type: "string", default: "text", choices: ["text", "json"], help: "Form of the result." },
	},
	examples: [
		"barque bench cache --pods=150000",
		"barque bench cache --pods=25000 --crowd=0 --informers=1024 --kube-apiserver=/usr/local/bin/kube-apiserver",
	],
} as const;

interface Options {
	readonly pods: number;
	readonly size: number;
	readonly listed: number;
	readonly lists: number;
	readonly crowd: number;
	readonly informers: number;
	readonly connections: number | undefined;
	/** ms. */
	readonly settle: number;
	readonly signal: AbortSignal;
}

/** Of many answers at once. */
interface Crowd {
	readonly what: string;
	readonly whole: number;
	/** How often one was told to come again later. */
	readonly refused: number;
	readonly failed: number;
	readonly firstError: string | undefined;
	readonly seconds: number;
	readonly processorMs: number;
	/** The most that was seen meanwhile. */
	readonly memoryMb: number;
	/** Of requests of somebody else meanwhile. */
	readonly others: { readonly medianMs: number; readonly maxMs: number; readonly failed: number };
}

/** Of one list by one client; the first, for which V8 compiles, does not count. */
interface ListCost {
	readonly medianMs: number;
	readonly processorMs: number;
}

interface Lists extends ListCost {
	readonly mb: number;
	/** The most that was seen meanwhile. */
	readonly memoryMb: number;
	/** Of a server that only writes the same bytes (`floor.ts`), in turns. */
	readonly floor: ListCost;
	/** Meanwhile, the first list included. Absent: it is not Node's event loop. */
	readonly longestTurn: LongestTurn | undefined;
}

interface Result {
	readonly system: string;
	readonly storedMb: number;
	/** Until it was ready. */
	readonly start: { readonly seconds: number; readonly processorMs: number };
	readonly memoryMb: number;
	readonly list: Lists;
	readonly crowds: readonly Crowd[];
}

/** An answer of which nothing comes for so long is given up. */
const silenceMs = 60_000;
const sampleMs = 100;
/** The tokens of two users: requests of one do not wait behind those of the other. */
const tokens = { crowd: token, other: "of-somebody-else" } as const;

/** Resolves to how many bytes had come when their end was that of a whole answer; rejects where that never comes. */
function receive(session: ApiSession, url: string, isWhole: (end: Buffer) => boolean): Promise<number> {
	return new Promise((resolve, reject) => {
		let bytes = 0;
		let end: Buffer = Buffer.alloc(0);
		let stop: (() => void) | undefined;
		const silence = setTimeout(() => {
			stop?.();
			reject(new Error(`nothing came for ${silenceMs} ms`));
		}, silenceMs);
		silence.unref();
		const done = () => {
			clearTimeout(silence);
			stop?.();
			resolve(bytes);
		};
		const onData = (chunk: Buffer) => {
			silence.refresh();
			bytes += chunk.length;
			end = chunk.length < 300 ? Buffer.concat([end, chunk]).subarray(-300) : chunk.subarray(-300);
			if (isWhole(end)) done();
		};
		session.watch(url, onData, reject).then((end) => {
			stop = end;
		}, reject);
	});
}

/** Calls `look` again and again until the work is done. */
async function during<T>(work: Promise<T>, look: () => Promise<void>): Promise<T> {
	let over = false;
	const ended = work.finally(() => {
		over = true;
	});
	ended.catch(() => undefined);
	while (!over) {
		await look();
		await Promise.race([delay(sampleMs), ended.catch(() => undefined)]);
	}
	return ended;
}

interface Server {
	readonly pid: number;
	/** Of the users of `tokens`. */
	readonly kubeconfigs: { readonly crowd: string; readonly other: string };
}

interface Load {
	readonly what: string;
	readonly url: string;
	readonly isWhole: (end: Buffer) => boolean;
	/** Who is refused comes again when told to. */
	readonly insists: boolean;
}

const lists: Load = {
	what: "lists",
	url: "/api/v1/pods?resourceVersion=0",
	isWhole: (end) => end.includes("]}\n", -3),
	insists: false,
};
const informers: Load = {
	what: "informers",
	url: "/api/v1/pods?watch=true&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan",
	isWhole: (end) => end.at(-1) === 0x0a && end.includes("initial-events-end"),
	insists: true,
};

async function crowd(load: Load, count: number, server: Server, options: Options): Promise<Crowd> {
	const { what, url, isWhole, insists } = load;
	const { signal } = options;
	const connections = Math.min(count, Math.max(options.connections ?? 10, Math.ceil(count / streamsPerConnection)));
	const other = await ApiSession.connect(server.kubeconfigs.other);
	const [before = 0] = await spentByEach([server.pid]);
	const begun = performance.now();
	// Each is asked something as soon as it stands: apiservers end those that are not.
	const sessions = Array.from({ length: connections }, () => ApiSession.connect(server.kubeconfigs.crowd));
	let [whole, refused, othersFailed, memoryMb] = [0, 0, 0, 0];
	const one = async (i: number): Promise<void> => {
		const session = await sessions[i % connections]!;
		for (;;) {
			try {
				await receive(session, url, isWhole);
				whole++;
				return;
			} catch (error) {
				if (!(error instanceof Refused) || error.retryMs === undefined) throw error;
				refused++;
				if (!insists) return;
				await delay(error.retryMs, undefined, { signal });
			}
		}
	};
	const endProgress = showProgress(() => `  ${whole} of ${count} ${what} whole, ${refused} refused`);
	const waits: number[] = [];
	const settled = await during(Promise.allSettled(Array.from({ length: count }, (_, i) => one(i))), async () => {
		signal.throwIfAborted();
		const asked = performance.now();
		await other.request("GET", "/api/v1/namespaces/default").catch(() => othersFailed++);
		waits.push(performance.now() - asked);
		memoryMb = Math.max(memoryMb, await residentMb(server.pid));
	}).finally(() => {
		endProgress();
		for (const session of sessions) session.then((open) => open.close()).catch(() => {});
		other.close();
	});
	const seconds = (performance.now() - begun) / 1000;
	const [after = 0] = await spentByEach([server.pid]);
	const failures = settled.flatMap((found) => (found.status === "rejected" ? String(found.reason) : []));
	return {
		what,
		whole,
		refused,
		failed: failures.length,
		firstError: failures[0],
		seconds,
		processorMs: after - before,
		memoryMb,
		others: { medianMs: median(waits), maxMs: greatest(waits), failed: othersFailed },
	};
}

/** Lists one namespace again and again, from the apiserver and from the floor in turns. */
async function listInTurns(server: Server, folder: string, count: number): Promise<Omit<Lists, "longestTurn">> {
	const floor = await startFloor(folder, { kubeconfigs: [server.kubeconfigs.crowd] });
	const asked = [
		{ pid: server.pid, kubeconfig: server.kubeconfigs.crowd },
		{ pid: floor.started!["apiserver"]![0]!, kubeconfig: floor.kubeconfigs[0] },
	];
	const sessions = await Promise.all(asked.map(({ kubeconfig }) => ApiSession.connect(kubeconfig)));
	const found = asked.map(() => ({ times: [] as number[], spent: 0 }));
	let [bytes, memoryMb] = [0, 0];
	try {
		for (let i = 0; i <= count; i++) {
			for (const [at, { pid }] of asked.entries()) {
				const [before = 0] = await spentByEach([pid]);
				const begun = performance.now();
				const list = receive(sessions[at]!, "/api/v1/namespaces/pods-0/pods", lists.isWhole);
				bytes = await during(list, async () => {
					memoryMb = Math.max(memoryMb, await residentMb(server.pid));
				});
				const ms = performance.now() - begun;
				const [after = 0] = await spentByEach([pid]);
				if (i === 0) continue;
				found[at]!.times.push(ms);
				found[at]!.spent += after - before;
			}
		}
	} finally {
		for (const session of sessions) session.close();
		await floor.close();
	}
	const [own, bare] = found.map(({ times, spent }) => ({
		medianMs: median(times),
		processorMs: spent / Math.max(1, count),
	}));
	return { ...own!, floor: bare!, mb: bytes / 2 ** 20, memoryMb };
}

async function measure(
	system: string,
	folder: string,
	store: StartedCluster,
	program: readonly [string, ...string[]],
	options: Options,
): Promise<Result> {
	process.stderr.write(`${system}: writing ${options.pods} pods\n`);
	const bytes = await storePods(store, {
		count: options.pods,
		size: options.size,
		inNamespace: options.listed,
		signal: options.signal,
	});
	const file = path.join(folder, "users.csv");
	await writeFile(file, `${tokens.crowd},crowd,crowd\n${tokens.other},other,other\n`, { mode: 0o600 });
	process.stderr.write("  starting\n");
	const begun = performance.now();
	const apiserver = await startKubeApiserver(program, folder, store.endpoints, {
		"token-auth-file": file,
		"authorization-mode": "AlwaysAllow",
	});
	try {
		const seconds = (performance.now() - begun) / 1000;
		const { pid, kubeconfig } = apiserver;
		const [processorMs = 0] = await spentByEach([pid]);
		const other = path.join(folder, "other.kubeconfig");
		await writeFile(other, (await readFile(kubeconfig, "utf8")).replace(tokens.crowd, tokens.other), { mode: 0o600 });
		const server = { pid, kubeconfigs: { crowd: kubeconfig, other } };
		await delay(options.settle, undefined, { signal: options.signal });
		const memoryMb = await residentMb(pid);
		await apiserver.longestTurn?.();
		const listed = await listInTurns(server, folder, options.lists);
		const list = { ...listed, longestTurn: await apiserver.longestTurn?.() };
		const crowds: Crowd[] = [];
		if (options.crowd > 0) crowds.push(await crowd(lists, options.crowd, server, options));
		if (options.informers > 0) crowds.push(await crowd(informers, options.informers, server, options));
		return { system, storedMb: bytes / 2 ** 20, start: { seconds, processorMs }, memoryMb, list, crowds };
	} finally {
		await apiserver.kill();
	}
}

const costText = ({ medianMs, processorMs }: ListCost) =>
	`${medianMs.toFixed(0)} ms (${processorMs.toFixed(0)} ms of processors)`;

function render({ system, storedMb, start, memoryMb, list, crowds }: Result): string {
	const ratio = (memoryMb / storedMb).toFixed(2);
	const listed = [
		`a list of ${list.mb.toFixed(1)} MB: ${costText(list)}; from a bare loop ${costText(list.floor)}; at most ${list.memoryMb.toFixed(0)} MB of memory`,
		...(list.longestTurn === undefined ? [] : [`longest turn meanwhile: ${turnText(list.longestTurn)}`]),
	];
	const lines = [
		`${system}: ${memoryMb.toFixed(0)} MB of memory for ${storedMb.toFixed(0)} MB of pods (${ratio})`,
		`ready after ${start.seconds.toFixed(1)} s (${(start.processorMs / 1000).toFixed(1)} s of processors)`,
		// Without any list there is nothing to tell.
		...(list.medianMs === 0 ? [] : listed),
		...crowds.map((crowd) => {
			const { whole, refused, failed, firstError, seconds, processorMs, others } = crowd;
			const why = firstError === undefined ? "" : ` (${firstError})`;
			const answers = `${whole} whole, ${refused} refused, ${failed} failed${why}`;
			const meanwhile = `others waited ${others.medianMs.toFixed(0)} ms, at most ${others.maxMs.toFixed(0)} ms, ${others.failed} failed`;
			return `${crowd.what} at once: ${answers} in ${seconds.toFixed(1)} s (${(processorMs / 1000).toFixed(1)} s of processors), at most ${crowd.memoryMb.toFixed(0)} MB, ${(crowd.memoryMb - memoryMb).toFixed(0)} more than before; ${meanwhile}`;
		}),
	];
	return `${lines.join("\n  ")}\n`;
}

/** Resolves to the exit code. */
export async function runBenchCache(argv: readonly string[]): Promise<number> {
	const parsed = parseCommand(command, argv);
	if ("exit" in parsed) return parsed.exit;
	const { barque, "kube-apiserver": upstream, etcd, "pod-size": size, output, ...loads } = parsed.values;
	if (whyNoFigures !== undefined) return refuse(command, whyNoFigures);
	const program = path.resolve(barque, "bin", "barque.js");
	if (barque !== "" && !existsSync(program)) return refuse(command, `--barque: ${barque} holds no bin/barque.js`);
	const signal = interruption();
	const folder = await mkdtemp(path.join(tmpdir(), "barque-bench-cache-"));
	const systems: [string, () => Promise<StartedCluster>, readonly [string, ...string[]]][] = [];
	if (barque !== "")
		systems.push([
			"barque",
			() => startStore(path.resolve(barque), undefined, 1),
			[process.execPath, ...(nodeArgs["apiserver"] ?? []), ...turnsProbe, program, "apiserver"],
		]);
	if (upstream !== "")
		systems.push(["kube-apiserver", () => startEtcd(path.join(folder, "etcd"), etcd, undefined, 1), [upstream]]);
	try {
		const results: Result[] = [];
		for (const [name, start, run] of systems) {
			const own = path.join(folder, name);
			await mkdir(own);
			const store = await start();
			try {
				const result = await measure(name, own, store, run, { ...loads, size, signal });
				results.push(result);
				if (output === "text") process.stdout.write(render(result));
			} finally {
				await store.close();
			}
		}
		if (output === "json") process.stdout.write(`${JSON.stringify({ benchmark: "cache", ...loads, size, results })}\n`);
		return 0;
	} finally {
		await rm(folder, { recursive: true, force: true, maxRetries: 5 });
	}
}
