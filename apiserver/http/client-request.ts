/** What requests of both versions of HTTP have in common. */
import type { TLSSocket } from "node:tls";
import type { ConnectionLimit } from "../../kit/descriptors.ts";
import type { LateSignal } from "../../kit/late-signal.ts";
import type { SendBudget } from "../../kit/send-budget.ts";
import type { NamesUser } from "../authn/frontproxy.ts";
import type { ClientCertificate } from "../authn/types.ts";
import { type ApiError, tooLarge } from "../machinery/errors.ts";
import type { Peers } from "./peers.ts";
import type { ApiRequest, ApiResponse, Headers } from "./types.ts";

/** The head of a request, in bytes, in both versions of HTTP. */
export const maxHeadBytes = 64 << 10;
/** Longest path before the query, in bytes. No name is longer than 253; upstream refuses only what its heads may not hold. */
export const maxPathBytes = 16 << 10;

/** The client left before its request was whole, or was answered before that. */
export class ClientGone extends Error {
	override readonly name = "ClientGone";
}

export const bodyTooLarge = (limit: number): ApiError => tooLarge(`Request entity too large: limit is ${limit}`);

export function refusePath(response: ApiResponse): void {
	response.head(431, { "content-type": "text/plain; charset=utf-8" });
	response.end("431 Request Header Fields Too Large");
}

/** What each connection is served with. */
export interface Serving {
	readonly peers: Peers;
	readonly namesUser: NamesUser;
	readonly connectionLimit: ConnectionLimit | undefined;
	readonly sendBudget: SendBudget | undefined;
	/** Hands a request to the API. */
	answer(request: ClientRequest, response: ApiResponse): void;
	/** Something failed that is not the client's fault, or the client vanished. */
	onError(error: unknown): void;
}

/** Nobody changes it. */
const noQuery = new URLSearchParams();

/** Who asks, and how that is found out. */
export interface Client {
	readonly socket: TLSSocket;
	readonly peers: Peers;
}

/** What is asked for, and whether anybody still waits for it. */
export class TargetedRequest {
	readonly method: string;
	/** Path and query, as on the wire. */
	readonly target: string;
	readonly path: string;
	#query: URLSearchParams | undefined;
	readonly #gone: LateSignal;

	constructor(method: string, target: string, gone: LateSignal) {
		this.#gone = gone;
		this.method = method;
		this.target = target;
		const at = target.indexOf("?");
		this.path = at < 0 ? target : target.slice(0, at);
	}

	get query(): URLSearchParams {
		if (this.#query === undefined) {
			const search = this.target.slice(this.path.length + 1);
			this.#query = search === "" ? noQuery : new URLSearchParams(search);
		}
		return this.#query;
	}

	get signal(): AbortSignal {
		return this.#gone.signal;
	}

	/** For one caller, who is spared a signal. */
	whenGone(callback: () => void): void {
		this.#gone.whenEnded(callback);
	}
}

/** A request on a connection of this thread. */
export abstract class ClientRequest extends TargetedRequest implements ApiRequest {
	abstract readonly httpVersion: ApiRequest["httpVersion"];
	abstract readonly headers: Headers;
	declare readonly webSocket?: ApiRequest["webSocket"];
	declare readonly tunnel?: ApiRequest["tunnel"];
	readonly #client: Client;

	constructor(client: Client, method: string, target: string, gone: LateSignal) {
		super(method, target, gone);
		this.#client = client;
	}

	/** The same for all requests on it. */
	get connection(): object {
		return this.#client.socket;
	}

	get remoteAddress(): string {
		return this.#client.socket.remoteAddress ?? "";
	}

	peerCertificate(): ClientCertificate | undefined {
		return this.#client.peers.of(this.#client.socket);
	}

	abstract stream(): AsyncIterable<Buffer>;
	abstract body(limit: number): Promise<Buffer>;
}
