/** Apiservers that `barque bench api` compares: some that run, some that it starts, each over a store of its own, and the floor. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import path from "node:path";
import { nodeArgs } from "../../cluster/launcher.ts";
import { moduleFile } from "../../kit/package-root.ts";
import { createAuthority } from "../../kit/pki.ts";
import { type StartedCluster, startStore } from "../clusters.ts";
import { endProcess } from "../end-process.ts";
import { startEtcd } from "../etcd.ts";
import { type KubeApiserver, kubeconfigOf, startKubeApiserver } from "../kube-apiserver.ts";
import { mainThread } from "../processes.ts";
import type { System } from "../rows.ts";
import type { FloorOptions } from "./floor.ts";

export interface ApiSystem extends System {
	/** One for each of its apiservers. */
	readonly kubeconfigs: readonly [string, ...string[]];
	/** Process ids of its parts, first the one that clients talk to. Absent: it ran before, and they are not known. */
	readonly started?: Readonly<Record<string, readonly number[]>>;
	close(): Promise<void>;
}

/** An apiserver for each member of the store. `commandOf`: by the apiserver's number. */
async function overStore(
	name: string,
	folder: string,
	store: StartedCluster,
	commandOf: (i: number) => readonly [string, ...string[]],
): Promise<ApiSystem> {
	const apiservers: KubeApiserver[] = [];
	const close = async () => {
		// A profile is written at a proper end.
		await Promise.all(apiservers.map((apiserver) => apiserver.kill("SIGTERM")));
		await store.close();
	};
	try {
		// One after the other: the first writes what all of them need.
		for (const i of store.endpoints.keys()) {
			const own = path.join(folder, String(i));
			await mkdir(own, { recursive: true });
			apiservers.push(await startKubeApiserver(commandOf(i), own, store.endpoints));
		}
	} catch (error) {
		await close();
		throw error;
	}
	const [first, ...others] = apiservers.map(({ kubeconfig }) => kubeconfig);
	return {
		name,
		kubeconfigs: [first!, ...others],
		started: { apiserver: apiservers.map(({ pid }) => pid), store: store.pids },
		close,
	};
}

export interface Ours {
	/** A checkout or an installed package. */
	readonly root: string;
	/** A folder for CPU profiles of the apiservers, or "". */
	readonly profiles: string;
	/** Serving workers of each apiserver, whose main thread is then measured, too. Undefined: as many as it chooses. */
	readonly workers: number | undefined;
}

/** `size` apiservers of a Barque, over as many members of its store. */
export async function startOurs(name: string, folder: string, size: number, ours: Ours): Promise<ApiSystem> {
	const { root, profiles, workers } = ours;
	const profileOf = (i: number) => [
		"--cpu-prof",
		`--cpu-prof-dir=${profiles}`,
		`--cpu-prof-name=${name}${i === 0 ? "" : `-${i}`}.cpuprofile`,
	];
	const program = path.join(root, "bin", "barque.js");
	const store = await startStore(root, undefined, size);
	const system = await overStore(name, folder, store, (i) => [
		process.execPath,
		...(nodeArgs["apiserver"] ?? []),
		...(profiles === "" ? [] : profileOf(i)),
		program,
		"apiserver",
		...(workers === undefined ? [] : [`--serving-workers=${workers}`]),
	]);
	if (workers === undefined) return system;
	const { apiserver = [], ...others } = system.started ?? {};
	return { ...system, started: { apiserver, [mainThread]: apiserver, ...others } };
}

/** Upstream's, over as many members of etcd. */
export async function startUpstream(
	name: string,
	folder: string,
	size: number,
	program: string,
	etcd: string,
): Promise<ApiSystem> {
	const store = await startEtcd(path.join(folder, "etcd"), etcd, undefined, size);
	return overStore(name, folder, store, () => [program]);
}

/** The machine's own limit: a server that repeats what `origin` answers (`floor.ts`). Its files lie in `folder`. */
export async function startFloor(folder: string, origin: Pick<ApiSystem, "kubeconfigs">): Promise<ApiSystem> {
	const pair = await (await createAuthority("barque-bench")).issue({ commonName: "floor", hosts: ["127.0.0.1"] });
	const child = fork(moduleFile("bench/api/floor"), { execArgv: [] });
	const ended = once(child, "exit").then(([code]) => {
		throw new Error(`the floor ended with exit code ${code}`);
	});
	child.send({ ...pair, origin: origin.kubeconfigs[0] } satisfies FloorOptions);
	const [port] = (await Promise.race([once(child, "message"), ended])) as [number];
	const kubeconfig = path.join(folder, "floor.kubeconfig");
	await writeFile(kubeconfig, kubeconfigOf(`https://127.0.0.1:${port}`), { mode: 0o600 });
	return {
		name: "floor",
		isFloor: true,
		kubeconfigs: [kubeconfig],
		started: { apiserver: [child.pid!] },
		close: () => endProcess(child),
	};
}
