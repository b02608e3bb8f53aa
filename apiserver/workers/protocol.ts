/**
 * What the main thread of a replica and its serving workers tell each other. Workers own the connections: TLS, HTTP and the writing of each
 * event to each watch. The main thread has the API, and sees a worker's requests through the seam of `http/types.ts`.
 *
 * All that one turn of an event loop has to say is one message. Its `steps` are triples: what happens, to which exchange (a request with its
 * answer, numbered by the worker), and with what.
 */
import { type MessagePort, receiveMessageOnPort } from "node:worker_threads";
import type { Fields, Level } from "../../kit/log.ts";
import type { TlsFiles } from "../../kit/renewed.ts";
import type { RequestHeaderOptions } from "../authn/frontproxy.ts";
import type { ApiRequest, ApiResponse, Headers } from "../http/types.ts";

/** What a worker begins with. */
export interface WorkerSetup {
	readonly port: MessagePort;
	/** `frames.ts` */
	readonly frames: SharedArrayBuffer;
	/** By `counter`. */
	readonly counters: Int32Array;
	readonly host: string;
	/** PEM. */
	readonly cert: string;
	readonly key: string;
	readonly clientCa: string | undefined;
	readonly tlsFiles: TlsFiles | undefined;
	readonly requestHeader: RequestHeaderOptions | undefined;
	/** This worker's shares of the replica's limits. */
	readonly mostConnections: number;
	readonly mostSendBytes: number;
}

/** Numbers in shared memory, each written by one side: to read them wakes nobody. The first two wrap around. */
export const counter = {
	/** Messages that the worker has read, and with them their frames. */
	messagesRead: 0,
	/** The weight of what the main thread has read (`FromWorker.weight`). */
	weightRead: 1,
	/** Of the worker's send budget, a second ago at most. */
	sendBytes: 2,
	slowClientsEnded: 3,
} as const;

export interface RequestHead extends Pick<ApiRequest, "method" | "remoteAddress" | "httpVersion" | "webSocket"> {
	/** Path and query, as on the wire. */
	readonly target: string;
	readonly headers: Headers;
	/** JSON of a `ClientCertificate`. */
	readonly certificate: string | undefined;
	readonly mayTunnel: boolean;
	/** The length of a body that is short, and follows without being asked for. */
	readonly shortBody: number | undefined;
}

export type ResponseHead = Parameters<ApiResponse["head"]>;

/** Steps that a worker tells, with what each carries. */
export const up = {
	/** `RequestHead` */
	request: 0,
	/** The whole body, as a `Uint8Array`. */
	body: 1,
	/** The limit that the body exceeds. */
	bodyTooLarge: 2,
	/** What a `pull` asked for, as a `Uint8Array`; null: the end. */
	chunk: 3,
	/** How many more bytes of the answer the connection has taken. */
	credit: 4,
	/** The client is gone; nothing follows. */
	gone: 5,
} as const;

/** Steps that the main thread tells, with what each carries. A piece is a place in `ToWorker.pieces`. */
export const down = {
	/** `ResponseHead` */
	head: 0,
	/** A piece. */
	write: 1,
	/** A piece, whose rest follows at once. */
	writeOn: 2,
	/** A piece, or null. */
	end: 3,
	destroy: 4,
	/** The most bytes that the body may have. */
	readBody: 5,
	/** The next chunk of the body, or of the tunnel. */
	pull: 6,
	/** From here on `write`, `end` and `pull` mean the connection itself. */
	tunnel: 7,
	/** Nobody reads the rest of the body. */
	discard: 8,
} as const;

/** Bytes of an answer: where they are in the shared frames and how many, or themselves where those had no room. */
export type Piece = readonly [at: number, length: number] | Uint8Array;

/** Of the listener as a whole; it takes effect after the steps that it comes with. */
export type Order = { readonly listen: number } | "drain" | "close" | "destroy";

export interface ToWorker {
	readonly steps: readonly unknown[];
	readonly pieces: readonly Piece[];
	readonly order: Order | undefined;
}

export type Report =
	| { readonly kind: "ready" | "closed" }
	| { readonly kind: "listening"; readonly port: number }
	| { readonly kind: "refused"; readonly message: string; readonly code: string | undefined }
	| { readonly kind: "log"; readonly level: Level; readonly message: string; readonly fields: Fields | undefined };

export interface FromWorker {
	readonly steps: readonly unknown[];
	/** About the bytes that its requests take up. */
	readonly weight: number;
	readonly report: Report | undefined;
}

/** A worker gives credit for an answer's bytes when there are so many. The main thread waits for it only above that. */
export const creditBytes = 8 << 10;

/** Of one go: what keeps coming meanwhile must not keep the event loop from its other work. */
const mostMessagesAtOnce = 64;

/**
 * Calls `take` with each message, and with those that wait in one go. Node would end its turn after each: a worker that is behind would write
 * to a socket for every event, instead of once for all that it missed.
 */
export function onMessages<Message>(port: MessagePort, take: (message: Message) => void): void {
	port.on("message", (first: Message) => {
		take(first);
		for (let taken = 1; taken < mostMessagesAtOnce; taken++) {
			const next = receiveMessageOnPort(port);
			if (next === undefined) return;
			take(next.message);
		}
	});
}
