/**
 * Real links between members: TCP or TLS, three connections each way to every member. `control` carries what must never
 * wait behind bulk data (heartbeats, votes, acknowledgements); `bulk` appends and forwarded proposals; `snapshot` exists
 * for one transfer.
 */
import { createServer, type Server, type Socket } from "node:net";
import { checkServerIdentity, createServer as createTlsServer, TLSSocket, type TlsOptions } from "node:tls";
import type { Clock, Timer } from "../../kit/clock.ts";
import { listenAt, portOf } from "../../kit/listen.ts";
import type { Logger } from "../../kit/log.ts";
import type { Random } from "../../kit/random.ts";
import { serveLatest } from "../../kit/renewed.ts";
import { acceptErrors } from "../../kit/shortage.ts";
import { admitted, defaultTlsPolicy } from "../../kit/tls-policy.ts";
import { Traffic } from "../../kit/traffic.ts";
import { NotAskedError } from "../member/calls.ts";
import { type Address, parseUrl } from "../member/cluster.ts";
import type { PeerGate } from "../member/incarnations.ts";
import type { Forward, LinkState, PeerHandlers, PeerPlaces, PeerTransport, RefusalReason } from "../member/types.ts";
import { type MemberId, type Message, type MessageType, none } from "../raft/types.ts";
import { call, takeCall } from "./call.ts";
import {
	type Channel,
	decodeForward,
	decodeHello,
	decodeHelloHead,
	decodeMessage,
	decodeRefuse,
	encodeBytes,
	encodeForward,
	encodeMessage,
	encodeRefuse,
	encodeWelcome,
	frameKind,
	type Hello,
	type HelloHead,
	helloBytes,
	helloHeadBytes,
	maxFrameBytes,
	newestVersion,
	peerAlpn,
	protocolVersion,
	type Welcome,
} from "./codec.ts";
import { dial, type PeerTls } from "./dial.ts";
import { FrameError, FrameReader } from "./frames.ts";
import { beatsInSilence, Link } from "./link.ts";
import { receiveSnapshot, sendSnapshot } from "./snapshot.ts";

const version1Refusal =
	"a member of protocol version 1 cannot show that it has its data: start the newer ones with --peer-allow-version-1 until it is upgraded";

/** Where a member is; one that may be at several places has several of these. */
export interface PeerAddress extends Address {
	readonly id: MemberId;
}

export interface TransportOptions {
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	readonly clusterId: bigint;
	readonly id: MemberId;
	readonly peers: readonly PeerAddress[];
	readonly listen: readonly Address[];
	readonly reusePort?: boolean | undefined;
	readonly gate: PeerGate;
	/** Members of version 1 are spoken with, though nobody can tell whether they lost their data. */
	readonly allowsVersion1?: boolean | undefined;
	readonly tls?: PeerTls | undefined;
	/** A peer silent for this long is dialled anew, ms. */
	readonly silenceMs: number;
	/** How long a heartbeat and its answer took, seconds. */
	readonly onRoundTrip?: ((to: MemberId, seconds: number) => void) | undefined;
	/** After a leader's heartbeat was handed over. */
	readonly onHeartbeat?: (() => void) | undefined;
	/** Incoming connections, whether or not they prove to be members. Default 256. */
	readonly maxIncoming?: number | undefined;
}

const bulkTypes: ReadonlySet<MessageType> = new Set(["append"]);
const maxBulkQueued = 32 << 20;
const maxControlQueued = 4 << 20;
const helloTimeoutMs = 5000;
const defaultIncoming = 256;
/** How often in each `silenceMs` a peer is told that its messages arrive. */
const signsOfLife = beatsInSilence;
/** A peer pings several times in each interval of `silenceMs`; after so many intervals without any its connection is closed. */
const quietIntervals = 3;

interface Peer {
	readonly control: Link;
	readonly bulk: Link;
	/** Which of its places answered last. */
	at(): number;
}

export class TcpTransport implements PeerTransport {
	readonly #options: TransportOptions;
	readonly #peers = new Map<MemberId, Peer>();
	/** Where the others are, the likeliest places first; who is not here is no member. */
	#addresses: ReadonlyMap<MemberId, readonly Address[]>;
	#removed: ReadonlySet<MemberId> = new Set();
	/** The newest version that members said to speak. */
	readonly #versions = new Map<MemberId, number>();
	/** Connections from each member. */
	readonly #incoming = new Map<MemberId, Set<Socket>>();
	readonly #servers: Server[] = [];
	readonly #sockets = new Set<Socket>();
	/** Sockets as accepted by the system, including those whose TLS handshake is not done. */
	readonly #raw = new Set<Socket>();
	/** What was sent to and received from each member. */
	readonly traffic = new Map<MemberId, Traffic>();
	/** When the oldest heartbeat left that is not answered yet, by the monotonic clock. */
	readonly #heartbeats = new Map<MemberId, number>();
	/** What all links do at each beat. */
	readonly #beats = new Set<() => void>();
	#pulse: Timer | undefined;
	#handlers: PeerHandlers | undefined;
	#closed = false;

	private constructor(options: TransportOptions) {
		this.#options = options;
		this.#addresses = byMember(options.peers.filter((peer) => peer.id !== options.id));
	}

	/** Resolves once it listens on every address. Rejects with the system's error (EADDRINUSE ...). */
	static async listen(options: TransportOptions): Promise<TcpTransport> {
		const transport = new TcpTransport(options);
		try {
			for (const address of options.listen) await transport.#listen(address);
		} catch (error) {
			await transport.close();
			throw error;
		}
		return transport;
	}

	/** Ports listened on, in the order of `listen`. */
	get ports(): number[] {
		return this.#servers.map(portOf);
	}

	start(handlers: PeerHandlers): void {
		const first = this.#handlers === undefined;
		this.#handlers = handlers;
		if (!first) return;
		const { clock, silenceMs } = this.#options;
		this.#pulse = clock.every(silenceMs / beatsInSilence, () => {
			for (const beat of [...this.#beats]) beat();
		});
		for (const id of this.#addresses.keys()) this.#peers.set(id, this.#connect(id));
	}

	/** Before `start` it may only be named who is linked to then. */
	setPeers(peers: readonly PeerPlaces[], removed: ReadonlySet<MemberId>): void {
		const others = peers.filter(({ id }) => id !== this.#options.id);
		this.#addresses = byMember(
			others.flatMap(({ id, peerUrls }) => peerUrls.map((url) => ({ id, ...parseUrl("initial-cluster", url) }))),
		);
		this.#removed = removed;
		for (const id of [...this.#peers.keys(), ...this.#incoming.keys()]) if (!this.#addresses.has(id)) this.#part(id);
		if (this.#handlers === undefined || this.#closed) return;
		for (const id of this.#addresses.keys()) if (!this.#peers.has(id)) this.#peers.set(id, this.#connect(id));
	}

	/** Ends all that connects us to one that is no member any more. */
	#part(id: MemberId): void {
		const peer = this.#peers.get(id);
		this.#peers.delete(id);
		this.traffic.delete(id);
		peer?.control.close();
		peer?.bulk.close();
		for (const socket of this.#incoming.get(id) ?? []) socket.destroy();
	}

	linked(to: MemberId): LinkState {
		return { forMs: this.#peers.get(to)?.control.upForMs ?? 0, version: this.#versions.get(to) };
	}

	call(to: MemberId, request: Buffer): Promise<Buffer> {
		return this.#call(to, request, this.#hello(to, "call"));
	}

	callNameless(to: MemberId, request: Buffer): Promise<Buffer> {
		return this.#call(to, request, { ...this.#hello(to, "call"), from: none });
	}

	async #call(to: MemberId, request: Buffer, hello: Hello): Promise<Buffer> {
		if (!this.#addresses.has(to) || this.#closed) throw new NotAskedError("no such member");
		const { socket, ready } = this.#dial(to, this.#peers.get(to)?.at() ?? 0);
		this.#own(socket);
		return call(socket, ready, hello, request);
	}

	/** Tells all others our standing anew. */
	greet(): void {
		for (const { control, bulk } of this.#peers.values()) {
			control.greet();
			bulk.greet();
		}
	}

	send(messages: readonly Message[]): void {
		for (const message of messages) {
			const peer = this.#peers.get(message.to);
			if (peer === undefined) continue;
			const link = bulkTypes.has(message.type) ? peer.bulk : peer.control;
			if (message.type === "heartbeat") this.#heartbeatLeaves(message.to);
			// Word of a commit: whoever waits here for an answer gets that first.
			const isLazy = message.type === "append" && message.entries.length === 0;
			if (link.write(encodeMessage(message), isLazy)) continue;
			const traffic = this.traffic.get(message.to);
			if (traffic !== undefined) traffic.failures++;
			this.#unreachable(message.to);
		}
	}

	#heartbeatLeaves(to: MemberId): void {
		if (!this.#heartbeats.has(to)) this.#heartbeats.set(to, this.#options.clock.monotonic());
	}

	#heartbeatAnswered(from: MemberId): void {
		const at = this.#heartbeats.get(from);
		if (at === undefined) return;
		this.#heartbeats.delete(from);
		this.#options.onRoundTrip?.(from, (this.#options.clock.monotonic() - at) / 1000);
	}

	#counted(id: MemberId, socket: Socket): void {
		let traffic = this.traffic.get(id);
		if (traffic === undefined) this.traffic.set(id, (traffic = new Traffic()));
		traffic.add(socket);
	}

	forward(to: MemberId, forward: Forward): boolean {
		return this.#peers.get(to)?.bulk.write(encodeForward(forward)) ?? false;
	}

	refuse(to: MemberId, id: number, reason: RefusalReason): void {
		this.#peers.get(to)?.control.write(encodeRefuse(id, reason));
	}

	async sendSnapshot(message: Message, chunks: AsyncIterable<Buffer>): Promise<void> {
		if (!this.#addresses.has(message.to) || this.#closed) throw new Error("no such member");
		const { socket, ready } = this.#dial(message.to, this.#peers.get(message.to)?.at() ?? 0);
		this.#own(socket);
		await sendSnapshot(socket, ready, this.#hello(message.to, "snapshot"), message, chunks);
	}

	#own(socket: Socket): void {
		this.#sockets.add(socket);
		socket.once("close", () => this.#sockets.delete(socket));
	}

	/** Members with a working connection from here. */
	get connected(): MemberId[] {
		return [...this.#peers].filter(([, peer]) => peer.control.up).map(([id]) => id);
	}

	async close(): Promise<void> {
		this.#closed = true;
		this.#pulse?.cancel();
		for (const peer of this.#peers.values()) {
			peer.control.close();
			peer.bulk.close();
		}
		for (const socket of this.#sockets) socket.destroy();
		for (const socket of this.#raw) socket.destroy();
		await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
	}

	#hello(to: MemberId, channel: Channel): Hello {
		const { clusterId, id, gate } = this.#options;
		const head = { maxVersion: newestVersion, clusterId, from: id, to, channel };
		// It has greeted us so. Should it be newer by now, it takes no greeting without a standing from one who knows better.
		if (this.#versions.get(to) === 1) return { ...head, minVersion: 1, standing: undefined };
		return { ...head, minVersion: protocolVersion, standing: gate.standing() };
	}

	/** Tells Raft that a link is down or dropped a message: in a microtask of its own, never inside `send`. */
	#unreachable(id: MemberId): void {
		this.#heartbeats.delete(id);
		queueMicrotask(() => {
			if (!this.#closed) this.#handlers?.onUnreachable(id);
		});
	}

	/** Nobody listens where the member is, and of what it opened to us nothing is left. */
	#maybeGone(id: MemberId): void {
		const peer = this.#peers.get(id);
		if (this.#closed || peer?.control.absent !== true || peer.bulk.up || this.#incoming.has(id)) return;
		this.#handlers?.onGone(id);
	}

	#connect(id: MemberId): Peer {
		const { clock, random, logger, gate, silenceMs } = this.#options;
		// Of the member's places, the one to try next; a link that comes up stays there.
		let at = -1;
		let works = 0;
		const link = (channel: Channel, maxQueued: number) =>
			new Link({
				clock,
				random,
				logger,
				dial: () => {
					if (channel === "control") at++;
					return this.#dial(id, channel === "control" ? at : works);
				},
				to: id,
				channel,
				hello: () => this.#hello(id, channel),
				gate,
				pulse: (beat) => {
					this.#beats.add(beat);
					return { cancel: () => void this.#beats.delete(beat) };
				},
				maxQueued,
				silenceMs,
				onUp: () => {
					works = at;
				},
				onDown: () => {
					// The same place again: the next attempt counts on.
					if (channel === "control") at = works - 1;
					this.#unreachable(id);
				},
				onAbsent: () => this.#maybeGone(id),
			});
		return {
			control: link("control", maxControlQueued),
			bulk: link("bulk", maxBulkQueued),
			at: () => works,
		};
	}

	/** `at`: which of the member's places, counted round. */
	#dial(id: MemberId, at: number): { readonly socket: Socket; readonly ready: string } {
		const places = this.#addresses.get(id) ?? [];
		const address = places[at % places.length];
		if (address === undefined) throw new Error("no such member");
		const dialled = dial(address, this.#options.tls);
		this.#counted(id, dialled.socket);
		return dialled;
	}

	async #listen(address: Address): Promise<void> {
		const { tls } = this.#options;
		const accept = (socket: Socket) => this.#accept(socket);
		const secure = address.tls
			? createTlsServer(tlsOptions(tls), admitted(tls?.admission, accept, this.#options.logger, "peer"))
			: undefined;
		const server = secure ?? createServer(accept);
		if (secure !== undefined) {
			serveLatest(secure, tls?.latest, tls?.policy ?? defaultTlsPolicy);
			server.on("tlsClientError", (error: Error, socket: TLSSocket) => {
				this.#options.logger.warn("peer's TLS handshake failed", { remote: socket.remoteAddress, error });
			});
		}
		server.on("connection", (socket: Socket) => this.#track(socket));
		await listenAt(server, address, { reusePort: this.#options.reusePort });
		server.on("error", acceptErrors(this.#options.logger, "peers"));
		this.#servers.push(server);
	}

	#track(socket: Socket): void {
		if (this.#closed || this.#raw.size >= (this.#options.maxIncoming ?? defaultIncoming)) {
			socket.destroy();
			return;
		}
		this.#raw.add(socket);
		socket.once("close", () => this.#raw.delete(socket));
	}

	#accept(socket: Socket): void {
		if (this.#closed || socket.destroyed) {
			socket.destroy();
			return;
		}
		this.#sockets.add(socket);
		socket.once("close", () => this.#sockets.delete(socket));
		socket.setNoDelay(true);
		const { clock, logger } = this.#options;
		const remote = socket.remoteAddress;
		const timer = clock.after(helloTimeoutMs, () => socket.destroy());
		socket.once("close", () => timer.cancel());
		socket.on("error", (error: Error) => logger.debug("peer connection failed", { remote, error }));
		let first: Buffer = Buffer.alloc(0);
		let isOld = false;
		const onData = (chunk: Buffer) => {
			first = first.length === 0 ? chunk : Buffer.concat([first, chunk]);
			if (first.length < helloHeadBytes) return;
			try {
				isOld ||= decodeHelloHead(first).minVersion < protocolVersion;
				if (!isOld && first.length < helloBytes) return;
			} catch (error) {
				logger.warn("peer connection refused", { remote, error });
				socket.destroy();
				return;
			}
			socket.off("data", onData);
			timer.cancel();
			// Nothing more is read until the greeting member is known.
			socket.pause();
			const hello = isOld ? { ...decodeHelloHead(first), standing: undefined } : decodeHello(first);
			this.#greet(socket, hello, first.subarray(isOld ? helloHeadBytes : helloBytes)).catch((error: unknown) => {
				logger.warn("peer connection refused", { remote, error });
				socket.destroy();
			});
		};
		socket.on("data", onData);
	}

	async #greet(socket: Socket, hello: Hello, rest: Buffer): Promise<void> {
		const { gate, logger } = this.#options;
		const { standing } = hello;
		const answer = (welcome: Welcome) => {
			for (const piece of encodeWelcome(welcome, standing === undefined ? 1 : protocolVersion)) socket.write(piece);
		};
		const refuse = (kind: "refused" | "expelled", refusal: string) => {
			logger[kind === "expelled" ? "error" : "warn"]("peer refused", {
				peer: hello.from,
				remote: socket.remoteAddress,
				refusal,
			});
			answer({ kind, refusal });
			socket.resume();
			socket.end();
		};
		if (standing === undefined && !this.#takesVersion1(hello)) return refuse("refused", version1Refusal);
		// One who asks who the members are has no id yet, and need not know the cluster's.
		if (hello.channel === "call" && hello.from === none) return this.#welcomeCall(socket, hello, rest);
		const removal = () => (this.#removed.has(hello.from) ? "it was removed from the cluster" : undefined);
		const gone = removal();
		if (gone !== undefined) return refuse("expelled", gone);
		const refusal = this.#refusal(hello) || this.#impersonation(socket, hello.from);
		if (refusal !== "") return refuse("refused", refusal);
		const loss = (standing && (await gate.meet(hello.from, standing))) ?? removal();
		if (this.#closed || socket.destroyed) return;
		if (loss !== undefined) return refuse("expelled", loss);
		this.#versions.set(hello.from, hello.maxVersion);
		this.#comesFrom(hello.from, socket);
		if (hello.channel === "call") return this.#welcomeCall(socket, hello, rest);
		answer({ kind: "welcome", standing: gate.standing() });
		if (hello.channel === "snapshot") {
			const handle = (message: Message, chunks: AsyncIterable<Buffer>) => {
				if (message.from !== hello.from) throw new FrameError("a snapshot in another member's name");
				return this.#handlers?.onSnapshot(message, chunks) ?? Promise.reject(new Error("not started"));
			};
			receiveSnapshot(socket, rest, handle).catch((error: unknown) => {
				logger.warn("snapshot not received", { from: hello.from, error });
			});
		} else {
			const peer = this.#peers.get(hello.from);
			peer?.control.peerIsBack();
			peer?.bulk.peerIsBack();
			this.#receive(socket, hello, rest);
		}
		socket.resume();
	}

	#takesVersion1({ maxVersion, channel }: HelloHead): boolean {
		return this.#options.allowsVersion1 === true && maxVersion === 1 && channel !== "call";
	}

	#welcomeCall(socket: Socket, hello: Hello, rest: Buffer): void {
		for (const piece of encodeWelcome({ kind: "welcome", standing: this.#options.gate.standing() }))
			socket.write(piece);
		const { logger } = this.#options;
		takeCall(socket, rest, async (request) => {
			try {
				const handlers = this.#handlers;
				if (handlers === undefined) throw new Error("not started");
				return await handlers.onCall(hello.from, request);
			} catch (error) {
				logger.warn("a question is not answered", { from: hello.from, remote: socket.remoteAddress, error });
				throw error;
			}
		});
		socket.resume();
	}

	#comesFrom(id: MemberId, socket: Socket): void {
		const sockets = this.#incoming.get(id) ?? new Set();
		this.#incoming.set(id, sockets.add(socket));
		this.#counted(id, socket);
		socket.once("close", () => {
			sockets.delete(socket);
			if (sockets.size > 0) return;
			this.#incoming.delete(id);
			this.#maybeGone(id);
		});
	}

	#refusal(hello: HelloHead): string {
		if (hello.minVersion > newestVersion) {
			return `protocol versions ${hello.minVersion} to ${hello.maxVersion} are not spoken here, only ${protocolVersion} to ${newestVersion}`;
		}
		if (hello.clusterId !== this.#options.clusterId) {
			return `cluster ${hello.clusterId.toString(16)} is not ours, ${this.#options.clusterId.toString(16)}`;
		}
		if (hello.to !== this.#options.id) return `this is member ${this.#options.id.toString(16)}`;
		return this.#addresses.has(hello.from) ? "" : `member ${hello.from.toString(16)} is not in the cluster`;
	}

	/** A member's certificate serves both ways, so it names the host that we would dial; another member's does not. */
	#impersonation(socket: Socket, from: MemberId): string {
		const places = this.#addresses.get(from) ?? [];
		const { tls } = this.#options;
		if (!(socket instanceof TLSSocket) || tls?.clientCertAuth !== true) return "";
		if (places.length === 0 || tls.anyHost === true) return "";
		const certificate = socket.getPeerCertificate();
		const wrongs = places.map(({ host }) => checkServerIdentity(host, certificate));
		const wrong = wrongs.every((one) => one !== undefined) ? wrongs[0] : undefined;
		return wrong === undefined ? "" : `certificate is not of member ${from.toString(16)}: ${wrong.message}`;
	}

	/** All messages of one read go to the member together. */
	#receive(socket: Socket, hello: Hello, rest: Buffer): void {
		const { clock, silenceMs, logger } = this.#options;
		// Counts beats, not time: if our own process was paused, pings are still waiting to be read.
		let quiet = 0;
		const watch = () => {
			if (++quiet > quietIntervals * beatsInSilence) socket.destroy();
		};
		this.#beats.add(watch);
		socket.once("close", () => this.#beats.delete(watch));
		let messages: Message[] = [];
		const pong = encodeBytes(frameKind.pong, Buffer.alloc(0));
		let pongedAt = clock.monotonic();
		let isAsked = false;
		const reader = new FrameReader(maxFrameBytes, (frame) => {
			const kind = frame[0];
			if (kind === frameKind.message) {
				const message = decodeMessage(frame);
				if (message.from !== hello.from) throw new FrameError("a message in another member's name");
				if (message.type === "heartbeat_response") this.#heartbeatAnswered(message.from);
				messages.push(message);
			} else if (kind === frameKind.forward) this.#handlers?.onForward(hello.from, decodeForward(frame));
			else if (kind === frameKind.refuse) {
				const { id, reason } = decodeRefuse(frame);
				this.#handlers?.onRefused(hello.from, id, reason);
			} else if (kind === frameKind.ping) isAsked = true;
			else throw new FrameError(`unexpected kind of frame ${kind}`);
		});
		const onData = (chunk: Buffer) => {
			quiet = 0;
			try {
				reader.push(chunk);
				// Pings wait behind what was sent before them, and over a slow path that may take long.
				if (isAsked || clock.monotonic() - pongedAt >= silenceMs / signsOfLife) {
					isAsked = false;
					pongedAt = clock.monotonic();
					for (const piece of pong) socket.write(piece);
				}
			} catch (error) {
				logger.warn("peer connection broken", { peer: hello.from, channel: hello.channel, error });
				socket.destroy();
			}
			if (messages.length === 0) return;
			const batch = messages;
			messages = [];
			this.#handlers?.onMessages(batch);
			if (batch.some(({ type }) => type === "heartbeat")) this.#options.onHeartbeat?.();
		};
		if (rest.length > 0) onData(rest);
		socket.on("data", onData);
	}
}

function byMember(peers: readonly PeerAddress[]): ReadonlyMap<MemberId, readonly Address[]> {
	const members = new Map<MemberId, Address[]>();
	for (const { id, ...at } of peers) members.set(id, [...(members.get(id) ?? []), at]);
	return members;
}

function tlsOptions(tls: PeerTls | undefined): TlsOptions {
	return {
		cert: tls?.cert,
		key: tls?.key,
		ca: tls?.ca,
		requestCert: tls?.clientCertAuth === true,
		rejectUnauthorized: tls?.clientCertAuth === true,
		ALPNProtocols: [peerAlpn],
		...(tls?.policy ?? defaultTlsPolicy),
		handshakeTimeout: helloTimeoutMs,
	};
}
