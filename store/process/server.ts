/** One member of the store as a running server: data directory, log, machine, links, listeners. Composes the rooms of `store/`. */
import type { Clock, Timer } from "../../kit/clock.ts";
import { inStep, systemClock } from "../../kit/clock.ts";
import { leaveLargeHeapInPlace } from "../../kit/collector.ts";
import { ConnectionLimit } from "../../kit/descriptors.ts";
import type { KeepAliveOptions } from "../../kit/http2/keepalive.ts";
import type { Logger } from "../../kit/log.ts";
import { systemRandom } from "../../kit/random.ts";
import { defaultSendBudget, SendBudget } from "../../kit/send-budget.ts";
import { leaveBehind } from "../member/alone.ts";
import { askToBegin } from "../member/bootstrap.ts";
import { type Address, foundersOf, type InitialCluster, memberNames, parseUrl } from "../member/cluster.ts";
import { checkAtStart, type IntegrityHost, type IntegrityTimes, watchIntegrity } from "../member/integrity.ts";
import { claimPlace } from "../member/join.ts";
import { Member } from "../member/member.ts";
import { Requests } from "../member/requests.ts";
import type { SlowLimits } from "../member/slow-requests.ts";
import type { AutoCompaction } from "../member/types.ts";
import type { FrontOptions } from "../serve/front.ts";
import type { GrpcOptions } from "../serve/grpc/connection.ts";
import { CallCounts } from "../serve/grpc/counts.ts";
import type { MemberFacts } from "../serve/grpc/facts.ts";
import { AssemblyBudget } from "../serve/grpc/message-reader.ts";
import { etcdServices } from "../serve/grpc/services.ts";
import { httpHandler } from "../serve/http.ts";
import { Listener, type ListenerOptions, type ListenerTls } from "../serve/listener.ts";
import { type JwtOptions, JwtTokens } from "../serve/login/jwt.ts";
import { Logins } from "../serve/login/logins.ts";
import { Passwords } from "../serve/login/passwords.ts";
import { defaultTokenTtlMs, SimpleTokens } from "../serve/login/tokens.ts";
import { createStoreMetrics, type StoreMetrics } from "../serve/metrics.ts";
import { withProfiles } from "../serve/profiles.ts";
import { Turns } from "../serve/turns.ts";
import { askAt } from "../transport/ask.ts";
import type { PeerTls } from "../transport/dial.ts";
import { TcpTransport } from "../transport/transport.ts";
import type { OpenedLog } from "../wal/wal.ts";
import { type CompactionOptions, engineFileBytes, type OpenedData, openData } from "./data.ts";
import { shareDescriptors } from "./descriptors.ts";
import { slowCalls } from "./slow-calls.ts";

export interface StoreServerOptions {
	readonly dataDir: string;
	/** Of the log alone; absent: in `dataDir`. */
	readonly walDir?: string | undefined;
	readonly cluster: InitialCluster;
	/** `existing`: an empty data directory begins only as a member that the others have added (`member/join.ts`). */
	readonly clusterState: "new" | "existing";
	readonly listenPeer: readonly Address[];
	readonly listenClient: readonly Address[];
	/** The quorum is lost for good: this member goes on with its data as the only one (`member/alone.ts`). */
	readonly forceNewCluster?: boolean | undefined;
	/** As the others are to tell clients; absent: nothing is told. */
	readonly advertiseClient?: readonly string[] | undefined;
	/** False: the membership may be changed also where that may cost the quorum. */
	readonly strictReconfig?: boolean | undefined;
	/** How long a member must have been connected to count as healthy, ms. Default 5 s. */
	readonly healthMs?: number | undefined;
	/** Health and metrics beside the client addresses. */
	readonly listenMetrics?: readonly Address[];
	/** What is spoken over HTTP/1; where there are such addresses it is not spoken at `listenClient`. */
	readonly listenClientHttp?: readonly Address[];
	readonly web?: WebOptions | undefined;
	/** Listen also where others do that set this, too. */
	readonly reusePort?: boolean | undefined;
	/** `TransportOptions.allowsVersion1` */
	readonly allowsVersion1?: boolean | undefined;
	/** Default: as fast as the event loop turns. */
	readonly compaction?: CompactionOptions | undefined;
	/** The log is not synced: for tests only. */
	readonly unsafeNoFsync?: boolean | undefined;
	readonly peerTls?: PeerTls | undefined;
	readonly clientTls?: ListenerTls | undefined;
	readonly heartbeatMs: number;
	readonly electionMs: number;
	readonly snapshotCount: number;
	readonly catchUpEntries: number;
	readonly maxRequestBytes: number;
	readonly maxTxnOps: number;
	/** Bytes of keys, values and history above which writes that add to them are refused. */
	readonly quotaBytes: number;
	readonly preVote: boolean;
	/** False: after a start there is no election before the first timeout. */
	readonly earlyElection?: boolean | undefined;
	readonly maxLearners?: number | undefined;
	readonly calls?: CallOptions | undefined;
	readonly slowWrites?: SlowLimits | undefined;
	readonly integrity?: IntegrityOptions | undefined;
	/** Bytes that may wait for slow clients, of all connections together. Default: by the process's memory. */
	readonly sendBudgetBytes?: number | undefined;
	readonly progressEveryMs: number;
	/** Users get such tokens. Absent: `simple` ones. */
	readonly jwt?: JwtOptions | undefined;
	/** How long a `simple` token that is not used stands for its user. Default 300 s. */
	readonly tokenTtlMs?: number | undefined;
	/** Each step doubles what a password's hash costs. Default 10. */
	readonly bcryptCost?: number | undefined;
	readonly autoCompaction?: AutoCompaction | undefined;
	readonly version: string;
	readonly logger: Logger;
	/** Gives up a start that waits for the other members. */
	readonly signal?: AbortSignal | undefined;
	/** The member stopped itself; the process should end. */
	readonly onFatal: (error: Error) => void;
}

/** What clients of HTTP and JSON find. */
export interface WebOptions extends FrontOptions {
	/** False: etcd's API is not served to clients of JSON. */
	readonly gateway?: boolean | undefined;
	/** Profiles of the process are served, though not at `listenMetrics`. */
	readonly profiles?: boolean | undefined;
}

export interface IntegrityOptions extends Partial<IntegrityTimes> {
	/** Members are compared before clients are served; this one does not start where others hold something else. */
	readonly atStart?: boolean | undefined;
}

/** gRPC calls of one connection, and what is told of them. */
export interface CallOptions {
	readonly maxStreams?: number | undefined;
	/** Absent: a silent client may stay. */
	readonly keepAlive?: KeepAliveOptions | undefined;
	/** There are metrics of what calls take. */
	readonly timed?: boolean | undefined;
	/** Calls that take longer are logged, ms. Absent: none. */
	readonly slowMs?: number | undefined;
}

const changesComparedEveryMs = 60_000;
/** etcd's allowance for what surrounds a request's keys and values. */
const requestOverheadBytes = 512 << 10;
/** Election timeouts without a leader after which clients' streams that need one are ended, as etcd does. */
const maxLeaderless = 3;
/** Unfinished messages of all clients together, and requests under way. */
const assemblyBudgetBytes = 256 << 20;

type Opened = Pick<OpenedData, "machine" | "incarnations" | "keepMembership" | "quarantine"> & {
	readonly opened: OpenedLog;
	/** For what the member does by itself. */
	readonly clock: Clock;
};

export class StoreServer {
	readonly member: Member;
	readonly #transport: TcpTransport;
	readonly #listeners: readonly Listener[];
	readonly #logger: Logger;
	#stopping: string | undefined;

	private constructor(member: Member, transport: TcpTransport, listeners: readonly Listener[], logger: Logger) {
		this.member = member;
		this.#transport = transport;
		this.#listeners = listeners;
		this.#logger = logger;
	}

	/** Resolves once the member runs and its client addresses are listened on; a leader may not be known yet. */
	static async start(options: StoreServerOptions): Promise<StoreServer> {
		const { cluster, logger } = options;
		const metrics = createStoreMetrics();
		// The machine is opened before its member; a failure of its engine must still reach the member.
		const broken: { fail: (error: unknown) => void } = { fail: options.onFatal as (error: unknown) => void };
		const data = await openData(options, metrics, (error) => broken.fail(error));
		const { machine, incarnations } = data;
		const undo: (() => Promise<unknown>)[] = [() => data.close()];
		try {
			const clock = inStep(systemClock);
			const transport = await TcpTransport.listen({
				maxIncoming: shareDescriptors().peers,
				clock,
				random: systemRandom,
				logger,
				clusterId: cluster.id,
				id: cluster.self.id,
				peers: cluster.members.flatMap(({ id, peerUrls }) =>
					peerUrls.map((url) => ({ id, ...parseUrl("initial-cluster", url) })),
				),
				listen: options.listenPeer,
				reusePort: options.reusePort,
				gate: incarnations,
				allowsVersion1: options.allowsVersion1,
				tls: options.peerTls,
				// Longer than a passing hitch, and not much longer than members wait before they elect another leader.
				silenceMs: Math.max(1000, 1.5 * options.electionMs),
				onRoundTrip: metrics.observeRoundTrip,
				onHeartbeat: () => clock.keepStep(options.heartbeatMs),
			});
			undo.unshift(() => transport.close());
			if (!incarnations.begun && options.clusterState === "existing") {
				const ask = (at: Address, request: Buffer) => askAt(at, options.peerTls, request);
				const { data: number } = incarnations.standing();
				await claimPlace({ clock: systemClock, logger, ask, signal: options.signal }, cluster, number);
			} else if (!incarnations.begun) {
				await askToBegin({
					clock: systemClock,
					logger,
					others: cluster.members.filter((member) => member !== cluster.self).map((member) => member.id),
					nameOf: memberNames(cluster),
					incarnations,
					transport,
					askEveryMs: options.electionMs,
					signal: options.signal,
				});
			}
			const asked = !incarnations.begun;
			const isLeft = options.forceNewCluster === true && !asked;
			const log = isLeft ? await goOnAlone(options, data) : await data.log();
			await data.keepMembership();
			// Nobody counts on what we say before it is known durably there that we have begun.
			if (asked) transport.greet();
			const server = await assemble(options, { ...data, opened: log, clock }, transport, metrics, undo);
			broken.fail = (error) => server.member.fail(error);
			logger.info("store member started", {
				name: cluster.self.name,
				member: cluster.self.id,
				cluster: cluster.id,
				applied: machine.appliedIndex,
				revision: machine.revision,
				"client-ports": server.clientPorts,
			});
			return server;
		} catch (error) {
			for (const close of undo) await close();
			throw error;
		}
	}

	/** @internal */
	static of(member: Member, transport: TcpTransport, listeners: readonly Listener[], logger: Logger): StoreServer {
		return new StoreServer(member, transport, listeners, logger);
	}

	get clientPorts(): number[] {
		return this.#listeners[0]?.ports ?? [];
	}

	get peerPorts(): number[] {
		return this.#transport.ports;
	}

	get stopping(): string | undefined {
		return this.#stopping;
	}

	/** Says good-bye to clients, hands leadership over, finishes what is under way, closes the files. */
	async stop(): Promise<void> {
		if (this.#stopping !== undefined) return;
		this.#stopping = "server is stopping";
		for (const listener of this.#listeners) listener.goingAway(this.#stopping);
		await this.member.transferLeadership();
		// What was answered in this turn of the event loop leaves at its end.
		await new Promise((resolve) => setImmediate(resolve));
		await Promise.all(this.#listeners.map((listener) => listener.close()));
		await this.member.close();
		this.#logger.info("store member stopped");
	}

	/** Answers nothing more, as the member must after a fatal error. The files stay open. */
	async abort(why: string): Promise<void> {
		this.#stopping = why;
		this.member.crash();
		await Promise.all(this.#listeners.map((listener) => listener.close()));
		await this.#transport.close();
	}

	/** In mid-air, for tests that cannot kill a process: links break at once, then files are closed so that they can be opened again. */
	async kill(): Promise<void> {
		await this.abort("killed");
		await this.member.close();
	}
}

async function goOnAlone({ cluster, logger }: StoreServerOptions, data: OpenedData): Promise<OpenedLog> {
	const { log, recovered } = await data.log();
	const founders = foundersOf(cluster).map(({ id }) => id);
	const alone = leaveBehind(recovered, data.machine, cluster.self.id, founders);
	if (alone === undefined) return { log, recovered };
	await log.append(alone.record);
	const removed = alone.removed.map((id) => id.toString(16)).join(", ");
	logger.warn("a new cluster of this member alone: the others must never run again with their data", { removed });
	return { log, recovered: alone.recovered };
}

async function assemble(
	options: StoreServerOptions,
	{ machine, opened: log, clock, incarnations, keepMembership, quarantine }: Opened,
	transport: TcpTransport,
	metrics: StoreMetrics,
	undo: (() => Promise<unknown>)[],
): Promise<StoreServer> {
	const { cluster, logger } = options;
	const listeners: Listener[] = [];
	let server: StoreServer | undefined;
	let leaderless: Timer | undefined;
	const member = await Member.open({
		config: {
			id: cluster.self.id,
			clusterId: cluster.id,
			name: cluster.self.name,
			voters: foundersOf(cluster).map(({ id }) => id),
			book: cluster.members,
			attributes:
				options.advertiseClient === undefined
					? undefined
					: {
							name: cluster.self.name,
							clientUrls: options.advertiseClient,
							peerUrls: cluster.self.peerUrls,
						},
			strictReconfig: options.strictReconfig,
			maxLearners: options.maxLearners,
			earlyElection: options.earlyElection,
			healthMs: options.healthMs,
			heartbeatMs: options.heartbeatMs,
			electionMs: options.electionMs,
			preVote: options.preVote,
			snapshotCount: options.snapshotCount,
			catchUpEntries: options.catchUpEntries,
			autoCompaction: options.autoCompaction,
		},
		clock,
		random: systemRandom,
		logger,
		log: log.log,
		recovered: log.recovered,
		machine,
		transport,
		limits: options.slowWrites ?? {},
		endOfTurn: (callback, isQuiet) => void (isQuiet ? process.nextTick(callback) : setImmediate(callback)),
		onFatal: (error) => {
			void server?.abort(error.message).catch(() => undefined);
			options.onFatal(error);
		},
		observer: {
			onSoftState: (leader) => {
				leaderless?.cancel();
				leaderless = undefined;
				if (leader === 0n) {
					const tell = () => {
						for (const listener of listeners) listener.leaderLost();
					};
					leaderless = systemClock.after(maxLeaderless * options.electionMs, tell);
				}
				for (const listener of listeners) listener.leaderChanged(leader);
			},
			// As often as much was written.
			onSnapshotMark: leaveLargeHeapInPlace,
			onMembers: (members) => {
				keepMembership(members).catch((error: unknown) => logger.warn("members not written down", { error }));
			},
		},
	});
	undo.splice(0, undo.length, () => member.close());
	incarnations.term = () => member.term;
	incarnations.onExpelled = (error) => member.fail(error);
	const integrity: IntegrityHost = {
		clock: systemClock,
		logger,
		machine,
		transport,
		id: cluster.self.id,
		patienceMs: 5000 + 2 * options.electionMs,
		members: () => member.members().map(({ id }) => id),
		fail: (error) => {
			quarantine(error.message)
				.catch((cause: unknown) => logger.error("the member's data can still be used", { error: cause }))
				.finally(() => member.fail(error));
		},
		alarm: () => requests.raiseCorrupt(),
		stopped: () => server?.stopping !== undefined,
	};
	if (options.integrity?.atStart === true) await checkAtStart(integrity);
	let watchers = 0;
	const turns = new Turns((work) => void setImmediate(work));
	const usedBytes = () => machine.stats.trackedBytes;
	const limits = {
		maxRequestBytes: options.maxRequestBytes,
		maxTxnOps: options.maxTxnOps,
		minLeaseTtl: Math.ceil((1.5 * options.electionMs) / 1000),
		quotaBytes: options.quotaBytes,
		usedBytes,
		onSpace: (exceeded: boolean, used: number) => {
			const fields = { "used-bytes": used, "quota-bytes": options.quotaBytes };
			if (exceeded)
				logger.error("alarm NOSPACE: puts are refused until history is compacted or keys are deleted", fields);
			else logger.warn("alarm NOSPACE is over: puts are taken again", fields);
		},
		turn: () => turns.take(),
	};
	const requests = new Requests(member, limits);
	watchIntegrity(integrity, { changesEveryMs: changesComparedEveryMs, ...options.integrity });
	const http = httpHandler({
		requests,
		leader: () => member.leader,
		stopping: () => server?.stopping,
		version: options.version,
		registry: metrics.registry,
	});
	const forClients = options.web?.profiles === true ? withProfiles(http) : http;
	const sendBudget = new SendBudget({
		most: options.sendBudgetBytes ?? defaultSendBudget(),
		name: "clients",
		logger,
	});
	const connectionLimit = new ConnectionLimit({ most: shareDescriptors().clients, name: "clients", logger });
	const common = {
		clock: systemClock as Clock,
		logger,
		tls: options.clientTls,
		reusePort: options.reusePort,
		front: options.web,
		connectionLimit,
	};
	const maxFrameBytes = options.maxRequestBytes + requestOverheadBytes;
	const { jwt, tokenTtlMs: ttlMs = defaultTokenTtlMs } = options;
	const tokens =
		jwt === undefined
			? new SimpleTokens({ requests, clock: systemClock, random: systemRandom, ttlMs })
			: new JwtTokens(requests, systemClock, jwt);
	const logins = new Logins(requests, tokens, new Passwords(options.bcryptCost));
	const budget = new AssemblyBudget(assemblyBudgetBytes);
	const native = {
		requests,
		logins,
		clock: systemClock,
		logger,
		serverVersion: options.version,
		leader: () => member.leader,
		onWatchers: (change: number) => {
			watchers += change;
		},
		maxFrameBytes,
		sendBudget,
		budget,
		limits: { progressEveryMs: options.progressEveryMs },
	};
	const facts: MemberFacts = {
		status: () => member.status,
		fileBytes: () => engineFileBytes(options.dataDir),
		usedBytes,
		quotaBytes: options.quotaBytes,
		defragment: () => machine.reclaim(),
		stopping: () => server?.stopping,
	};
	const services = etcdServices({
		requests,
		logins,
		facts,
		clock: systemClock,
		progressEveryMs: options.progressEveryMs,
		maxMessageBytes: maxFrameBytes,
		onWatchers: native.onWatchers,
	});
	const counts = new CallCounts(services);
	counts.register(metrics.registry);
	const { maxStreams, keepAlive, timed, slowMs = Number.POSITIVE_INFINITY } = options.calls ?? {};
	if (timed === true) counts.registerTimes(metrics.registry);
	const tellSlow = slowCalls(systemClock, logger, slowMs);
	const grpc: GrpcOptions = {
		clock: systemClock,
		logger,
		services,
		observe: (service, method, kind) => {
			const counted = counts.of(service, method);
			const path = `/${service}/${method}`;
			return {
				begun: () => counted?.begun(),
				ended: (code, ms) => {
					counted?.ended(code, ms);
					if (kind === "unary") tellSlow(path, ms);
				},
			};
		},
		maxMessageBytes: maxFrameBytes,
		budget,
		http2: maxStreams === undefined ? undefined : { maxStreams },
		maxCalls: maxStreams,
		keepAlive,
		sendBudget,
		leader: () => member.leader,
	};
	const gateway = options.web?.gateway === false ? undefined : grpc;
	const open = async (addresses: readonly Address[], spoken: Partial<ListenerOptions>) => {
		const listener = await Listener.open({ ...common, addresses, maxFrameBytes, ...spoken });
		listeners.push(listener);
		undo.unshift(() => listener.close());
		return listener;
	};
	const { listenClientHttp = [], listenMetrics = [] } = options;
	const clients = await open(options.listenClient, {
		native,
		grpc,
		...(listenClientHttp.length > 0 ? {} : { http: forClients, gateway }),
	});
	if (listenClientHttp.length > 0) await open(listenClientHttp, { http: forClients, gateway });
	if (listenMetrics.length > 0) await open(listenMetrics, { http });
	metrics.start({
		member,
		machine,
		network: {
			connected: () => transport.connected,
			peers: transport.traffic,
			grpcClients: () => clients.grpcTraffic,
		},
		version: options.version,
		connections: () => clients.connections,
		grpcConnections: () => clients.grpcConnections,
		watchers: () => watchers,
		sendBudget,
		quotaBytes: options.quotaBytes,
		usedBytes,
		fileBytes: () => engineFileBytes(options.dataDir),
		alarms: () => requests.alarms,
	});
	server = StoreServer.of(member, transport, listeners, logger);
	return server;
}
