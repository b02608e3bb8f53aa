/** In a worker: hands the requests of its connections to the main thread, and does with their answers as it is told. */
import { type Duplex, Readable } from "node:stream";
import type { MessagePort } from "node:worker_threads";
import type { ClientCertificate } from "../authn/types.ts";
import type { ClientRequest } from "../http/client-request.ts";
import { sendTooMany } from "../http/render.ts";
import { type ApiRequest, type ApiResponse, header } from "../http/types.ts";
import { ApiError } from "../machinery/errors.ts";
import { Blocks, type Frame } from "./blocks.ts";
import {
	counter,
	creditBytes,
	down,
	type FromWorker,
	type Piece,
	type Report,
	type RequestHead,
	type ResponseHead,
	type ToWorker,
	up,
} from "./protocol.ts";
import { UnreadRequests } from "./unread.ts";

/** A body up to this size goes with its head: to be asked for it would take both threads another turn. */
const shortBodyBytes = 16 << 10;
/** What V8 needs for a request beside its texts, about. */
const requestBytes = 1024;

/** Anybody can show one, with whatever text in it: the API needs to know no more than that there was one. */
const unverified = JSON.stringify({ subject: {}, verified: false } satisfies ClientCertificate);
const certificateTexts = new WeakMap<ClientCertificate, string>();

function textOf(certificate: ClientCertificate | undefined): string | undefined {
	if (certificate === undefined) return undefined;
	if (!certificate.verified && certificate.isFrontProxy !== true) return unverified;
	let text = certificateTexts.get(certificate);
	if (text === undefined) {
		text = JSON.stringify(certificate);
		certificateTexts.set(certificate, text);
	}
	return text;
}

/** A client that waits to be told to go on is not, until the API asks for the body. */
function shortBodyOf(request: ApiRequest): number | undefined {
	if (request.tunnel !== undefined || header(request, "expect") !== undefined) return undefined;
	const length = Number(header(request, "content-length"));
	return length >= 0 && length <= shortBodyBytes ? length : undefined;
}

function weightOf({ target, headers, certificate = "", shortBody = 0 }: RequestHead): number {
	let weight = requestBytes + target.length + certificate.length + shortBody;
	for (const name in headers) weight += name.length + String(headers[name]).length;
	return weight;
}

/** Where an answer's bytes go. */
type Sink = Pick<ApiResponse, "write" | "holds" | "onDrain" | "end">;

function sinkOn(socket: Duplex): Sink {
	return {
		write: (chunk) => socket.write(chunk),
		get holds() {
			return socket.writableLength > 0;
		},
		onDrain: (callback) => void (socket.writableNeedDrain ? socket.once("drain", callback) : setImmediate(callback)),
		end: () => void socket.end(),
	};
}

interface Exchange {
	readonly id: number;
	readonly request: ClientRequest;
	readonly response: ApiResponse;
	/** The response, or the connection once it is a tunnel. */
	sink: Sink;
	/** The body as it comes, or the tunnel. */
	input: Readable | undefined;
	/** Bytes that were written, and for which no credit was given. */
	owed: number;
	/** The sink is full, and will tell when it is not. */
	isFull: boolean;
}

function bytesFor({ sink }: Exchange, { bytes, takers }: Frame): Buffer {
	takers?.push(sink);
	return bytes;
}

export class Relay {
	readonly #port: MessagePort;
	readonly #frames: Buffer;
	readonly #counters: Int32Array;
	readonly #unread: UnreadRequests;
	readonly #onError: (error: unknown) => void;
	readonly #exchanges = new Map<number, Exchange>();
	readonly #blocks = new Blocks();
	#lastId = 0;
	#steps: unknown[] = [];
	/** Of the requests in `#steps`. */
	#weight = 0;

	/** `onError`: a step failed, and its exchange was cut. */
	constructor(port: MessagePort, frames: SharedArrayBuffer, counters: Int32Array, onError: (error: unknown) => void) {
		this.#port = port;
		this.#frames = Buffer.from(frames);
		this.#counters = counters;
		this.#unread = new UnreadRequests(() => Atomics.load(counters, counter.weightRead));
		this.#onError = onError;
	}

	/** A client's request. */
	begin(request: ClientRequest, response: ApiResponse): void {
		const head: RequestHead = {
			method: request.method,
			target: request.target,
			headers: request.headers,
			remoteAddress: request.remoteAddress,
			httpVersion: request.httpVersion,
			webSocket: request.webSocket,
			certificate: textOf(request.peerCertificate()),
			mayTunnel: request.tunnel !== undefined,
			shortBody: shortBodyOf(request),
		};
		const weight = weightOf(head);
		if (!this.#unread.admit(request.connection, weight)) {
			sendTooMany(response, 1);
			return;
		}
		this.#weight += weight;
		const id = ++this.#lastId;
		const exchange: Exchange = { id, request, response, sink: response, input: undefined, owed: 0, isFull: false };
		this.#exchanges.set(id, exchange);
		this.#tell(up.request, exchange, head);
		request.whenGone(() => this.#gone(exchange));
		if (head.shortBody !== undefined) this.#readBody(exchange, shortBodyBytes);
	}

	/** The steps of a message of the main thread's. */
	perform({ steps, pieces }: ToWorker): void {
		const frames = pieces.map((piece) => this.#own(piece));
		Atomics.add(this.#counters, counter.messagesRead, 1);
		for (let i = 0; i < steps.length; i += 3) {
			// Absent: its client has gone meanwhile.
			const exchange = this.#exchanges.get(steps[i + 1] as number);
			if (exchange === undefined) continue;
			try {
				this.#step(steps[i] as number, exchange, steps[i + 2], frames);
			} catch (error) {
				this.#onError(error);
				this.#cut(exchange);
			}
		}
		this.#blocks.settle();
	}

	/** Sent at once, behind what was told before. */
	report(report: Report): void {
		this.#flush(report);
	}

	#own(piece: Piece): Frame {
		if (piece instanceof Uint8Array) return { bytes: Buffer.from(piece.buffer), takers: undefined };
		const [at, length] = piece;
		const frame = this.#blocks.take(length);
		this.#frames.copy(frame.bytes, 0, at, at + length);
		return frame;
	}

	#step(step: number, exchange: Exchange, value: unknown, frames: readonly Frame[]): void {
		switch (step) {
			case down.write:
			case down.writeOn:
				this.#write(exchange, bytesFor(exchange, frames[value as number]!), step === down.writeOn);
				break;
			case down.head:
				exchange.response.head((value as ResponseHead)[0], (value as ResponseHead)[1]);
				break;
			case down.end:
				// A tunnel's client may have more to say.
				if (exchange.sink === exchange.response) this.#exchanges.delete(exchange.id);
				exchange.sink.end(value === null ? undefined : bytesFor(exchange, frames[value as number]!));
				break;
			case down.destroy:
				this.#cut(exchange);
				break;
			case down.readBody:
				this.#readBody(exchange, value as number);
				break;
			case down.pull:
				(
					exchange.input ?? this.#pass(exchange, Readable.from(exchange.request.stream(), { highWaterMark: 1 }))
				).resume();
				break;
			case down.discard:
				exchange.input?.removeAllListeners("data").resume();
				break;
			case down.tunnel: {
				const { socket, first } = exchange.request.tunnel!();
				if (first.length > 0) socket.unshift(first);
				exchange.sink = sinkOn(socket);
				this.#pass(exchange, socket);
				break;
			}
		}
	}

	#write(exchange: Exchange, frame: Buffer, goesOn: boolean): void {
		exchange.owed += frame.length;
		const hasRoom = exchange.sink.write(frame, goesOn);
		// Pieces wait for their last, which the main thread sends whatever its credit.
		if (exchange.isFull || goesOn) return;
		if (hasRoom) {
			if (exchange.owed >= creditBytes) this.#credit(exchange);
			return;
		}
		exchange.isFull = true;
		exchange.sink.onDrain(() => {
			exchange.isFull = false;
			this.#credit(exchange);
		});
	}

	#credit(exchange: Exchange): void {
		this.#tell(up.credit, exchange, exchange.owed);
		exchange.owed = 0;
	}

	#readBody(exchange: Exchange, limit: number): void {
		exchange.request.body(limit).then(
			// A copy of its own: a view would take along all the memory that it is part of.
			(body) => this.#tell(up.body, exchange, new Uint8Array(body)),
			(error) => (error instanceof ApiError ? this.#tell(up.bodyTooLarge, exchange, limit) : this.#cut(exchange)),
		);
	}

	/** A chunk for each `resume`. */
	#pass(exchange: Exchange, input: Readable): Readable {
		exchange.input = input;
		input.pause();
		input.on("data", (chunk: Buffer) => {
			input.pause();
			this.#tell(up.chunk, exchange, new Uint8Array(chunk));
		});
		input.on("end", () => this.#tell(up.chunk, exchange, null));
		input.on("error", () => this.#cut(exchange));
		return input;
	}

	/** Unless it is over: an answer that was given is still on its way. */
	#cut(exchange: Exchange): void {
		if (!this.#exchanges.has(exchange.id)) return;
		this.#gone(exchange);
		// What the main thread wrote in earlier turns may have come in this one, and goes first.
		setImmediate(() => exchange.response.destroy());
	}

	#gone(exchange: Exchange): void {
		this.#tell(up.gone, exchange, null);
		this.#exchanges.delete(exchange.id);
	}

	#tell(step: number, { id }: Exchange, value: unknown): void {
		if (this.#exchanges.has(id) && this.#steps.push(step, id, value) === 3) setImmediate(() => this.#flush());
	}

	#flush(report?: Report): void {
		if (this.#steps.length === 0 && report === undefined) return;
		this.#port.postMessage({ steps: this.#steps, weight: this.#weight, report } satisfies FromWorker);
		this.#steps = [];
		this.#weight = 0;
	}
}
