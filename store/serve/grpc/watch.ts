/** etcd's Watch service: many watches on one stream. */
import type { Clock, Timer } from "../../../kit/clock.ts";
import { append } from "../../../kit/lists.ts";
import type { ResponseHeader, StoreError, WatchBatch, WatchEvent } from "../../api.ts";
import { decode, encode, write } from "../../etcd/codec.ts";
import { toWatch } from "../../etcd/convert.ts";
import type { Input, Message } from "../../etcd/schema.ts";
import { WireReader } from "../../etcd/wire.ts";
import type { Requests } from "../../member/requests.ts";
import type { WatchCursor } from "../../watch/types.ts";
import { EncodedEvents } from "../events.ts";
import type { Call, CallConsumer, Door, Method } from "./call.ts";
import { codeNames, statusOf, tooManyRequests } from "./status.ts";

export interface WatchServiceOptions {
	readonly requests: Requests;
	readonly door: Door;
	readonly clock: Clock;
	/** How often a quiet watch that asked for it is told the revision, ms. */
	readonly progressEveryMs: number;
	/** Longest answer to a watch that takes fragments, bytes. */
	readonly fragmentBytes: number;
	readonly onWatchers?: ((change: number) => void) | undefined;
	/** Watches of one stream. */
	readonly maxWatches?: number | undefined;
}

export function watchService(options: WatchServiceOptions): ReadonlyMap<string, Method> {
	return new Map([["Watch", { kind: "bidi_stream", open: (call) => new WatchStream(options, call) } satisfies Method]]);
}

/** Names no watch: a refused one, or all of the stream. */
const noWatch = -1;
/** Bytes that wait for the client above which its watches pause; they go on once all are taken. */
const pauseAbove = 256 << 10;
const defaultMaxWatches = 10_000;
/** Ids of ended watches that a stream remembers: not every client cancels them. */
const mostEnded = 1000;
/** Requests that wait on one stream. */
const mostHeld = 10_000;

const encodeEvents = (events: readonly WatchEvent[]) => encode("WatchResponse", { events });
const encoded = new EncodedEvents(encodeEvents, () => Buffer.alloc(0), encodeEvents);

interface Watch {
	readonly handle: WatchCursor;
	readonly fragment: boolean;
	readonly progress: Timer | undefined;
	/** Since the last progress interval something was sent. */
	busy: boolean;
	/** An answer of its own to its next batch without events. */
	progressWanted: boolean;
}

class WatchStream implements CallConsumer {
	readonly #options: WatchServiceOptions;
	readonly #call: Call;
	readonly #watches = new Map<number, Watch>();
	/** Of watches that we have ended, oldest first: as in etcd, an id is taken until its client cancels it. */
	readonly #ended = new Set<number>();
	#nextId = 0;
	#paused = false;
	/** Watches that have not told yet how far they are, for the answer on behalf of all; undefined: nobody asked. */
	#behind: Set<number> | undefined;
	/** Requests that wait until it is known who makes them; undefined: none does. */
	#held: (() => void)[] | undefined;
	/** The least revision that those told. */
	#least = 0;

	constructor(options: WatchServiceOptions, call: Call) {
		this.#options = options;
		this.#call = call;
	}

	onMessage(bytes: Buffer): void {
		const request = decode("WatchRequest", bytes);
		const size = bytes.length;
		if (this.#held === undefined) {
			this.#take(request, size);
			return;
		}
		if (this.#held.length >= mostHeld) throw tooManyRequests();
		this.#call.keep(size);
		this.#held.push(() => {
			this.#call.keep(-size);
			this.#take(request, size);
		});
	}

	#take({ createRequest, cancelRequest, progressRequest }: Message<"WatchRequest">, size: number): void {
		if (createRequest !== undefined) {
			const requests = this.#options.door(this.#call);
			if (requests instanceof Promise) this.#hold(requests, createRequest, size);
			else this.#create(requests, createRequest);
		} else if (cancelRequest !== undefined) this.#cancel(cancelRequest.watchId);
		else if (progressRequest !== undefined) this.#progressOfAll();
	}

	/** What follows keeps its place behind a request whose sender is being looked up. */
	#hold(door: Promise<Requests>, request: Message<"WatchCreateRequest">, size: number): void {
		this.#call.keep(size);
		const held: (() => void)[] = [];
		this.#held = held;
		const create = async () => {
			const requests = await door;
			if (this.#call.abandoned) return;
			this.#call.keep(-size);
			this.#held = undefined;
			this.#create(requests, request);
			for (const [i, next] of held.entries()) {
				next();
				if (this.#held === undefined) continue;
				append(this.#held, held.slice(i + 1));
				return;
			}
		};
		this.#call.during(create(), () => undefined);
	}

	/** Watches go on: they end with the call. */
	onEnd(): void {
		return;
	}

	onClose(): void {
		for (const { handle, progress } of this.#watches.values()) {
			handle.cancel();
			progress?.cancel();
		}
		this.#options.onWatchers?.(-this.#watches.size);
		this.#watches.clear();
		this.#behind = undefined;
	}

	onDrain(): void {
		if (!this.#paused) return;
		this.#paused = false;
		for (const { handle } of this.#watches.values()) handle.resume();
	}

	#header(revision?: number): ResponseHeader {
		return this.#options.requests.header(revision);
	}

	#send(answer: Input<"WatchResponse">): void {
		this.#call.send("WatchResponse", answer);
	}

	#refuse(cancelReason: string): void {
		this.#send({ header: this.#header(), watchId: noWatch, created: true, canceled: true, cancelReason });
	}

	#create(requests: Requests, request: Message<"WatchCreateRequest">): void {
		const { onWatchers, maxWatches = defaultMaxWatches } = this.#options;
		if (request.startRevision < 0) {
			this.#refuse("etcdserver: mvcc: required revision has been compacted");
			return;
		}
		const watch = toWatch(request);
		const { key, rangeEnd } = watch;
		// A single zero byte: everything from the key on.
		if (rangeEnd !== undefined && !isZero(rangeEnd) && Buffer.compare(key, rangeEnd) >= 0) {
			this.#refuse("mvcc: watcher range is empty");
			return;
		}
		if (request.watchId !== 0 && this.#isTaken(request.watchId)) {
			this.#refuse("mvcc: duplicate watch ID provided on the WatchStream");
			return;
		}
		if (this.#watches.size >= maxWatches) {
			this.#refuse("etcdserver: too many requests");
			return;
		}
		const { revision } = requests.replica.machine;
		let handle: WatchCursor;
		try {
			handle = requests.watch(watch, {
				prepare: (events) => encoded.prepare(events),
				onBatch: (batch) => this.#onBatch(id, batch),
				onEnd: (error) => this.#onWatchEnd(id, error),
			});
		} catch (error) {
			const status = statusOf(error);
			if (status === undefined) throw error;
			// As Go writes a status.
			this.#refuse(`rpc error: code = ${codeNames[status.code]} desc = ${status.message}`);
			return;
		}
		// One that is refused takes no number. Nothing is delivered before this.
		const id = request.watchId === 0 ? this.#freeId() : request.watchId;
		const progress = request.progressNotify ? this.#progressTimer(id) : undefined;
		const served = { handle, fragment: request.fragment, progress, busy: false, progressWanted: false };
		this.#watches.set(id, served);
		onWatchers?.(1);
		this.#send({ header: this.#header(revision), watchId: id, created: true });
		if (this.#paused) handle.pause();
	}

	#isTaken(id: number): boolean {
		return this.#watches.has(id) || this.#ended.has(id);
	}

	#freeId(): number {
		while (this.#isTaken(this.#nextId)) this.#nextId++;
		return this.#nextId++;
	}

	#progressTimer(id: number): Timer {
		return this.#options.clock.every(this.#options.progressEveryMs, () => {
			const watch = this.#watches.get(id);
			if (watch === undefined) return;
			if (!watch.busy) {
				watch.progressWanted = true;
				watch.handle.requestProgress();
			}
			watch.busy = false;
		});
	}

	#cancel(id: number): void {
		const watch = this.#drop(id);
		if (watch === undefined && !this.#ended.delete(id)) return;
		watch?.handle.cancel();
		this.#send({ header: this.#header(), watchId: id, canceled: true });
		this.#told(id, Number.MAX_SAFE_INTEGER);
	}

	#drop(id: number): Watch | undefined {
		const watch = this.#watches.get(id);
		if (watch === undefined) return undefined;
		this.#watches.delete(id);
		watch.progress?.cancel();
		this.#options.onWatchers?.(-1);
		return watch;
	}

	/** One answer once every watch has been given all up to a revision of now or later. */
	#progressOfAll(): void {
		if (this.#watches.size === 0 || this.#behind !== undefined) return;
		this.#behind = new Set(this.#watches.keys());
		this.#least = Number.MAX_SAFE_INTEGER;
		for (const { handle } of [...this.#watches.values()]) handle.requestProgress();
	}

	#told(id: number, revision: number): void {
		if (this.#behind?.delete(id) !== true) return;
		this.#least = Math.min(this.#least, revision);
		if (this.#behind.size > 0) return;
		this.#behind = undefined;
		if (this.#least < Number.MAX_SAFE_INTEGER) this.#send({ header: this.#header(this.#least), watchId: noWatch });
	}

	#onBatch(id: number, batch: WatchBatch): void {
		const watch = this.#watches.get(id);
		if (watch === undefined) return;
		if (batch.events.length === 0) {
			if (watch.progressWanted) {
				watch.progressWanted = false;
				this.#send({ header: this.#header(batch.revision), watchId: id });
			}
			this.#told(id, batch.revision);
			return;
		}
		watch.busy = true;
		const events = encoded.of(batch.events);
		if (watch.fragment && events.length >= this.#options.fragmentBytes && batch.events.length > 1) {
			this.#sendFragments(id, batch.revision, events);
		} else this.#sendEvents(id, batch.revision, events, false);
		if (this.#call.buffered > pauseAbove) this.#pause();
	}

	#sendEvents(watchId: number, revision: number, events: Buffer, fragment: boolean): void {
		const header = this.#header(revision);
		this.#call.sendPieces((writer) => write(writer, "WatchResponse", { header, watchId, fragment }), [events]);
	}

	/** All but the last say that more follow. `events`: a field for each, as encoded. */
	#sendFragments(id: number, revision: number, events: Buffer): void {
		const { fragmentBytes } = this.#options;
		const reader = new WireReader(events);
		let from = 0;
		while (reader.at < events.length) {
			const next = reader.at;
			reader.uint32();
			reader.at = reader.length();
			if (next === from || reader.at - from < fragmentBytes) continue;
			this.#sendEvents(id, revision, events.subarray(from, next), true);
			from = next;
		}
		this.#sendEvents(id, revision, events.subarray(from), false);
	}

	#onWatchEnd(watchId: number, error: StoreError): void {
		if (this.#drop(watchId) === undefined) return;
		if (this.#ended.add(watchId).size > mostEnded) this.#ended.delete(this.#ended.values().next().value!);
		if (error.code === "compacted") {
			// etcd gives this answer's header no revision, and no reason.
			const compactRevision = error.compactRevision ?? 0;
			this.#send({ header: this.#header(0), watchId, canceled: true, compactRevision });
		} else this.#send({ header: this.#header(), watchId, canceled: true, cancelReason: error.message });
		this.#told(watchId, Number.MAX_SAFE_INTEGER);
	}

	#pause(): void {
		if (this.#paused) return;
		this.#paused = true;
		// Not from within a delivery: others of this stream may be about to get the same batch.
		queueMicrotask(() => {
			if (this.#paused) for (const { handle } of this.#watches.values()) handle.pause();
		});
	}
}

const isZero = (bytes: Buffer) => bytes.length === 1 && bytes[0] === 0;
