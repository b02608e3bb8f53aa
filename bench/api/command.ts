/** `barque bench api`: the same loads on several apiservers, ours or not, in turns, so that all share the machine's moods. */
import { existsSync } from "node:fs";
import { availableParallelism } from "node:os";
import path from "node:path";
import { kubeconfigFromEnvironment } from "../../apiserver/client/kubeconfig.ts";
import { createApiClient } from "../../apiserver/client/rest.ts";
import type { FlagSpecs, FlagValues } from "../../kit/flags.ts";
import { greatest } from "../../kit/lists.ts";
import { packageRoot } from "../../kit/package-root.ts";
import { asTyped } from "../../kit/program.ts";
import { compare, comparisonFlags, type Measure, runComparison } from "../comparison.ts";
import type { Row } from "../rows.ts";
import { type Point, pointsOf } from "../sizes.ts";
import { type ApiOp, apiOps, hasFloor, hasWatches } from "./loads.ts";
import { type ApiLoad, fill, run } from "./run.ts";
import { streamsPerConnection } from "./session.ts";
import { type ApiSystem, startFloor, startOurs, startUpstream } from "./systems.ts";

const flags = {
	cluster: {
		type: "map",
		placeholder: "NAME=KUBECONFIG,...",
		help: "Clusters that run: a name of your choice for each, and its kubeconfig. Where nothing is named: that of $KUBECONFIG, else .barque/admin.kubeconfig.",
	},
	barque: {
		type: "map",
		placeholder: "NAME=FOLDER,...",
		help: "Apiservers of Barque to be started here, each over its own store: a name for each, and the folder of its checkout or installed package (this one's: .).",
	},
	"kube-apiserver": {
		type: "string",
		default: "",
		placeholder: "PROGRAM",
		help: "Upstream's program, to be started here over etcd.",
	},
	etcd: { type: "string", default: "etcd", placeholder: "PROGRAM", help: "That etcd, by path or as found on PATH." },
	apiservers: {
		type: "integer",
		default: 1,
		min: 1,
		max: 9,
		help: "Of each system that is started here, over as many members of its store. Connections are spread over them.",
	},
	"serving-workers": {
		type: "integers",
		min: 0,
		max: 64,
		help: "Each Barque is started once with each of these numbers of serving workers, and its apiserver's main thread is measured, too. By default once, with as many as it chooses.",
	},
	floor: {
		type: "boolean",
		help: "Measures in the same turns what the machine allows: a bare HTTP/2 server that repeats the first system's answers and events without any logic. Results are given as a share of it.",
	},
	ops: {
		type: "list",
		default: ["create", "get", "update", "list"],
		choices: apiOps,
		help: "Loads, one after the other.",
	},
	clients: { type: "integers", default: [50], min: 1, max: 10_000, help: "Requests under way at most." },
	connections: {
		type: "integer",
		default: 10,
		min: 1,
		max: 20_000,
		help: `HTTP/2 connections for requests, and as many for watches; each takes ${streamsPerConnection} at once.`,
	},
	watches: {
		type: "integers",
		default: [1000],
		min: 1,
		max: 1_000_000,
		help: "Watches of watch-fanout and watch-elsewhere, of all connections.",
	},
	objects: {
		type: "integers",
		default: [1000],
		min: 1,
		max: 1_000_000,
		help: "ConfigMaps that are there, and for lease-flood as many Leases.",
	},
	"value-size": { type: "integers", default: [1000], min: 1, max: 1_000_000, help: "Bytes of a ConfigMap's value." },
	threads: {
		type: "integer",
		min: 1,
		max: 64,
		help: "Threads that make the load; by default half as many as there are processors.",
	},
	"cpu-prof-dir": {
		type: "string",
		default: "",
		help: "Folder for CPU profiles of the apiservers that --barque names.",
	},
	...comparisonFlags,
} as const satisfies FlagSpecs;

export const command = {
	name: "barque bench api",
	summary:
		"Compares apiservers, ours or not: the same loads on each, in turns, with medians, ranges and ratios of rates, latencies and processor time. One of --clients, --watches, --objects and --value-size may have several values: each is measured, and --report shows how they grow. Exit code 0: measured; 1: something failed; 2: wrong flags.",
	flags,
	// BARQUE_KUBE_APISERVER and BARQUE_ETCD name programs for the tests, too.
	env: ["BARQUE_"],
	examples: [
		"barque bench api --ops=create,get,update,list --clients=100",
		"barque bench api --barque=ours=. --kube-apiserver=/usr/local/bin/kube-apiserver --ops=watch-fanout --watches=1000 --clients=4",
		"barque bench api --barque=ours=. --floor --ops=watch-fanout --watches=10,100,1000,10000 --connections=100 --clients=4 --report=watches.html",
		"barque bench api --barque=ours=. --serving-workers=0,2 --ops=get,watch-fanout --clients=4 --connections=1000",
		"barque bench api --cluster=mine=$HOME/.kube/config --ops=lease-flood --objects=5000 --rate=500 --duration=30s --output=json",
	],
} as const;

type Values = FlagValues<typeof flags>;

const sizeFlags = ["clients", "watches", "objects", "value-size"] as const;
type SizeFlag = (typeof sizeFlags)[number];

/** What the command line names; where that is nothing of ours, the cluster that is there, or beside upstream's this Barque. */
function namedBy({ cluster, barque, "kube-apiserver": upstream }: Values): Pick<Values, "cluster" | "barque"> {
	if (Object.keys(cluster).length + Object.keys(barque).length > 0) return { cluster, barque };
	if (upstream !== "") return { cluster, barque: { barque: packageRoot } };
	return { cluster: { cluster: kubeconfigFromEnvironment() ?? ".barque/admin.kubeconfig" }, barque };
}

function objection(values: Values): string | undefined {
	const { cluster, barque } = namedBy(values);
	const missing = Object.values(cluster).find((file) => !existsSync(file));
	if (missing !== undefined) {
		return asTyped(
			`no kubeconfig at ${missing}: start a cluster with "barque up", or name one with --cluster or $KUBECONFIG`,
		);
	}
	const empty = Object.values(barque).find((folder) => !existsSync(path.join(folder, "bin", "barque.js")));
	if (empty !== undefined) return `--barque: ${empty} holds no bin/barque.js`;
	const points = pointsOf(sizeFlags, values);
	if (typeof points === "string") return points;
	const streams = values.connections * streamsPerConnection;
	const watched = values.ops.some((op) => hasWatches(op as ApiOp));
	const most = greatest(points.map(({ sizes }) => Math.max(sizes.clients, watched ? sizes.watches : 0)));
	if (most > streams)
		return `--connections: ${most} requests or watches at once are too many for ${values.connections}`;
	return points.some(({ sizes }) => sizes.objects < sizes.clients)
		? "--objects: each client needs one of its own"
		: undefined;
}

async function start(
	values: Values,
	folder: string,
	signal: AbortSignal,
	add: (system: ApiSystem) => unknown,
): Promise<void> {
	const { cluster, barque } = namedBy(values);
	const { apiservers, "kube-apiserver": upstream, etcd } = values;
	for (const [name, kubeconfig] of Object.entries(cluster))
		add({ name, kubeconfigs: [kubeconfig], close: async () => {} });
	const { "serving-workers": counts, "cpu-prof-dir": profiles } = values;
	for (const [given, root] of Object.entries(barque)) {
		for (const workers of counts.length === 0 ? [undefined] : new Set(counts)) {
			signal.throwIfAborted();
			const name = workers === undefined ? given : `${given}+${workers}`;
			add(await startOurs(name, path.join(folder, name), apiservers, { root: path.resolve(root), profiles, workers }));
		}
	}
	signal.throwIfAborted();
	if (upstream === "") return;
	add(await startUpstream("kube-apiserver", path.join(folder, "upstream"), apiservers, upstream, etcd));
}

function loadOf(values: Values, { sizes }: Point<SizeFlag>, op: string): ApiLoad {
	const { connections, duration, total, rate } = values;
	const { threads = Math.ceil(availableParallelism() / 2) } = values;
	const { "value-size": valueSize, ...others } = sizes;
	return { ...others, op: op as ApiOp, connections, valueSize, durationMs: duration, total, rate, threads };
}

/** All loads at each size, with objects that are made before and removed after. */
async function measure(
	systems: readonly ApiSystem[],
	values: Values,
	namespace: string,
	signal: AbortSignal,
	add: (rows: readonly Row[]) => void,
): Promise<void> {
	const points = pointsOf(sizeFlags, values) as readonly Point<SizeFlag>[];
	for (const [i, point] of points.entries()) {
		const where = `${namespace}-${i}`;
		const removing: Close[] = [];
		try {
			for (const system of systems) {
				if (system.isFloor) continue;
				// What was started here ends with all that is in it.
				const stays = system.started !== undefined && i === points.length - 1;
				const content = { ...loadOf(values, point, "get"), hasLeases: values.ops.includes("lease-flood") };
				removing.push(await fill(system, where, content, stays, signal));
			}
			for (const op of values.ops) {
				const load = loadOf(values, point, op);
				const asked = systems.filter(({ isFloor }) => !isFloor || hasFloor(load.op));
				add(await compare({ op, at: point.at }, asked, values, (system) => run(system, where, load, signal)));
			}
		} finally {
			await closeAll(removing);
		}
	}
}

type Close = () => Promise<void>;

/** The latest first; whatever one of them says, the others are closed, too. */
async function closeAll(closing: readonly Close[]): Promise<void> {
	for (const close of closing.toReversed()) {
		await close().catch(({ message }: Error) => process.stderr.write(`barque bench api: ${message}\n`));
	}
}

async function withVersion(system: ApiSystem): Promise<ApiSystem> {
	const client = createApiClient({ kubeconfig: system.kubeconfigs[0] });
	try {
		const { body } = await client.raw("GET", "/version");
		return { ...system, version: `Kubernetes ${(JSON.parse(body.toString()) as { gitVersion: string }).gitVersion}` };
	} finally {
		await client.close();
	}
}

/** The folder's name is also that of what is made in clusters. */
export const measureApis: Measure<Values> = async (values, folder, signal, add) => {
	const systems: ApiSystem[] = [];
	try {
		await start(values, folder, signal, (system) => systems.push(system));
		const known = await Promise.all(systems.map(withVersion));
		if (values.floor) systems.push(await startFloor(folder, systems[0]!));
		const all = [...known, ...systems.slice(known.length)];
		await measure(all, values, path.basename(folder).toLowerCase(), signal, add);
	} finally {
		await closeAll(systems.map(({ close }) => close));
	}
};

/** Resolves to the exit code. */
export const runBenchApi = (argv: readonly string[]): Promise<number> =>
	runComparison(command, argv, objection, measureApis);
