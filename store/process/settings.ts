/** The flags as the member takes them. Throws ClusterConfigError where they contradict each other. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseDuration } from "../../kit/flags.ts";
import { ClusterConfigError, parseUrl } from "../member/cluster.ts";
import type { AutoCompaction } from "../member/types.ts";
import type { StoreFlags } from "./flags/flags.ts";
import type { StoreServerOptions } from "./server.ts";

const defaultQuota = 2 * 2 ** 30;
const defaultSnapshotCount = 10_000;
const defaultCompactionBatch = 1000;
/** etcd's way to say that there is no limit; ours is the default then. */
const anyNumber = 2 ** 32 - 1;
const longestElection = 50_000;
/** Of a timer. */
const longestTimer = 2 ** 31 - 1;

/** Where the flags name none: as etcd does, or where an earlier version of ours began. */
export function dataDirOf(values: StoreFlags): string {
	if (values["data-dir"] !== "") return values["data-dir"];
	const [directory, earlier] = [`${values.name}.etcd`, `${values.name}.barque`];
	return !existsSync(join(directory, "member")) && existsSync(join(earlier, "member")) ? earlier : directory;
}

export type Settings = Omit<
	StoreServerOptions,
	"dataDir" | "cluster" | "peerTls" | "clientTls" | "jwt" | "version" | "logger" | "signal" | "onFatal"
>;

export function settingsOf(values: StoreFlags): Settings {
	checkTimes(values);
	const addresses = (flag: "peer" | "client" | "metrics" | "client-http") =>
		values[`listen-${flag}-urls`].map((url) => parseUrl(`listen-${flag}-urls`, url));
	for (const url of values["advertise-client-urls"]) parseUrl("advertise-client-urls", url);
	const quota = values["quota-backend-bytes"];
	const streams = values["max-concurrent-streams"];
	const silence = Math.min(values["grpc-keepalive-interval"], longestTimer);
	return {
		walDir: values["wal-dir"] === "" ? undefined : values["wal-dir"],
		clusterState: values["initial-cluster-state"] as "new" | "existing",
		listenPeer: addresses("peer"),
		listenClient: addresses("client"),
		listenClientHttp: addresses("client-http"),
		listenMetrics: addresses("metrics"),
		reusePort: values["socket-reuse-port"],
		allowsVersion1: values["peer-allow-version-1"],
		advertiseClient: values["advertise-client-urls"],
		forceNewCluster: values["force-new-cluster"],
		strictReconfig: values["strict-reconfig-check"],
		maxLearners: values["max-learners"],
		heartbeatMs: values["heartbeat-interval"],
		electionMs: values["election-timeout"],
		earlyElection: values["initial-election-tick-advance"],
		preVote: values["pre-vote"],
		snapshotCount: values["snapshot-count"] || defaultSnapshotCount,
		catchUpEntries: values["snapshot-catchup-entries"],
		maxRequestBytes: values["max-request-bytes"],
		maxTxnOps: values["max-txn-ops"],
		quotaBytes: quota === 0 ? defaultQuota : quota < 0 ? Number.MAX_SAFE_INTEGER : quota,
		unsafeNoFsync: values["unsafe-no-fsync"],
		progressEveryMs: values["watch-progress-notify-interval"],
		autoCompaction: autoCompaction(values),
		compaction: {
			keysPerSlice: values["compaction-batch-limit"] || defaultCompactionBatch,
			pauseMs: Math.min(values["compaction-sleep-interval"], longestTimer),
		},
		tokenTtlMs: 1000 * values["auth-token-ttl"],
		bcryptCost: values["bcrypt-cost"],
		slowWrites: {
			slowRequestMs: values["warning-unary-request-duration"],
			slowApplyMs: values["warning-apply-duration"],
		},
		calls: {
			maxStreams: streams === 0 || streams === anyNumber ? undefined : streams,
			keepAlive: silence <= 0 ? undefined : { afterMs: silence, timeoutMs: values["grpc-keepalive-timeout"] },
			timed: values.metrics === "extensive",
			slowMs: values["warning-unary-request-duration"],
		},
		integrity: {
			atStart: values["initial-corrupt-check"],
			everyMs: values["corrupt-check-time"] === 0 ? undefined : Math.min(values["corrupt-check-time"], longestTimer),
			compactedEveryMs: values["compact-hash-check-enabled"]
				? Math.min(values["compact-hash-check-time"], longestTimer)
				: undefined,
		},
		web: {
			hosts: values["host-whitelist"],
			origins: values.cors,
			gateway: values["enable-grpc-gateway"],
			profiles: values["enable-pprof"],
		},
	};
}

function checkTimes({ "heartbeat-interval": heartbeat, "election-timeout": election }: StoreFlags): void {
	for (const [flag, ms] of [
		["heartbeat-interval", heartbeat],
		["election-timeout", election],
	] as const) {
		if (ms <= 0) throw new ClusterConfigError(`--${flag} must be >0 (set to ${ms}ms)`);
	}
	if (election < 5 * heartbeat) {
		throw new ClusterConfigError(
			`--election-timeout[${election}ms] should be at least as 5 times as --heartbeat-interval[${heartbeat}ms]`,
		);
	}
	if (election > longestElection) {
		throw new ClusterConfigError(`--election-timeout[${election}ms] is too long: at most ${longestElection}ms`);
	}
}

function autoCompaction(values: StoreFlags): AutoCompaction | undefined {
	const mode = values["auto-compaction-mode"];
	const text = values["auto-compaction-retention"];
	if (mode !== "periodic" && mode !== "revision") {
		throw new ClusterConfigError(`--auto-compaction-mode: ${JSON.stringify(mode)} must be periodic or revision`);
	}
	if (text === "0" || text === "") return undefined;
	if (/^\d+$/.test(text)) return { mode, retention: mode === "revision" ? Number(text) : Number(text) * 3_600_000 };
	const retention = mode === "periodic" ? parseDuration(text) : undefined;
	if (retention === undefined || retention <= 0) {
		throw new ClusterConfigError(
			`--auto-compaction-retention: ${JSON.stringify(text)} is not ${mode === "periodic" ? 'a duration such as "30m" or a number of hours' : "a number of revisions"}`,
		);
	}
	return { mode, retention };
}
