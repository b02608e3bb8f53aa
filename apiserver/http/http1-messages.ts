/** Requests and responses of Node's own server of HTTP/1.1, behind the seam of types.ts. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { LateSignal } from "../../kit/late-signal.ts";
import type { SendAccount, SendBudget } from "../../kit/send-budget.ts";
import type { NamesUser } from "../authn/frontproxy.ts";
import { Body } from "./body.ts";
import { bodyTooLarge, type Client, ClientGone, ClientRequest } from "./client-request.ts";
import type { ApiResponse, Headers, Tunnel } from "./types.ts";

/** Of headers that name users: Node joins repeated ones with commas, which names may contain, and takes each byte for a character. */
function distinct(raw: readonly string[], namesUser: NamesUser): Record<string, string[]> {
	const found: Record<string, string[]> = {};
	for (let i = 0; i + 1 < raw.length; i += 2) {
		const name = (raw[i] as string).toLowerCase();
		if (!namesUser(name)) continue;
		(found[name] ??= []).push(Buffer.from(raw[i + 1] as string, "latin1").toString("utf8"));
	}
	return found;
}

export class Http1Request extends ClientRequest {
	readonly httpVersion = "1.1";
	readonly headers: Headers;
	override readonly webSocket: readonly string[] | undefined;
	override readonly tunnel: (() => Tunnel) | undefined;
	readonly #raw: IncomingMessage;
	#reading = false;
	#abandoned = () => {};

	constructor(
		raw: IncomingMessage,
		gone: LateSignal,
		client: Client,
		namesUser: NamesUser,
		upgrade?: { readonly webSocket: readonly string[] | undefined; readonly tunnel: () => Tunnel },
	) {
		super(client, raw.method ?? "", raw.url ?? "", gone);
		this.#raw = raw;
		this.headers = { ...raw.headers, ...distinct(raw.rawHeaders, namesUser) };
		this.webSocket = upgrade?.webSocket;
		this.tunnel = upgrade?.tunnel;
	}

	/** The body was asked for, and has not come whole. */
	get reading(): boolean {
		return this.#reading;
	}

	/** Nobody waits for the rest of the body any more: what comes of it is forgotten. */
	abandon(): void {
		this.#raw.removeAllListeners("data");
		this.#raw.resume();
		this.#abandoned();
	}

	stream(): AsyncIterable<Buffer> {
		return this.#raw;
	}

	body(limit: number): Promise<Buffer> {
		const raw = this.#raw;
		this.#reading = true;
		return new Promise((resolve, reject) => {
			this.#abandoned = () => reject(new ClientGone());
			const body = new Body();
			let size = 0;
			const refuse = () => {
				raw.removeAllListeners("data");
				// What still comes is read and forgotten, so that the client gets to read the answer.
				raw.resume();
				reject(bodyTooLarge(limit));
			};
			if (Number(raw.headers["content-length"] ?? 0) > limit) {
				refuse();
				return;
			}
			raw.on("data", (chunk: Buffer) => {
				size += chunk.length;
				if (size > limit) refuse();
				else body.add(chunk);
			});
			raw.on("end", () => {
				this.#reading = false;
				resolve(body.whole());
			});
			raw.on("error", reject);
			raw.on("aborted", () => reject(new ClientGone()));
		});
	}
}

/** Bytes that wait for a client above which a write asks to wait; less where many wait. */
const writeHighWater = 256 << 10;

let waiting: (() => void)[] = [];

/** One tick for all: an event may be written to thousands of watches in one turn. */
function atTurnsEnd(work: () => void): void {
	if (waiting.push(work) > 1) return;
	process.nextTick(() => {
		const all = waiting;
		waiting = [];
		for (const each of all) each();
	});
}

export class Http1Response implements ApiResponse {
	readonly #raw: ServerResponse;
	#bytes = 0;
	#headSent = false;
	#corked = false;
	readonly #budget: SendBudget | undefined;
	readonly #account: SendAccount | undefined;

	constructor(raw: ServerResponse, budget?: SendBudget) {
		this.#raw = raw;
		this.#budget = budget;
		this.#account = budget?.enter({ buffered: () => raw.writableLength, end: () => raw.socket?.destroy() });
		if (this.#account !== undefined) raw.once("close", this.#account.leave);
	}

	get headSent(): boolean {
		return this.#headSent;
	}

	get bytesWritten(): number {
		return this.#bytes;
	}

	head(status: number, headers: Readonly<Record<string, string | readonly string[]>>): void {
		this.#headSent = true;
		if (this.#gone()) return;
		for (const [name, value] of Object.entries(headers)) this.#raw.setHeader(name, value as string);
		this.#raw.writeHead(status);
		// Node keeps the head back until the first byte of the body, which on a quiet watch may be minutes away.
		process.nextTick(() => {
			if (this.#bytes === 0 && !this.#gone()) this.#raw.flushHeaders();
		});
	}

	write(chunk: Buffer): boolean {
		this.#bytes += chunk.length;
		if (this.#gone()) return true;
		this.#cork();
		this.#raw.write(chunk);
		this.#account?.wrote(chunk.length, this.#raw.writableLength);
		return this.#hasRoom();
	}

	get holds(): boolean {
		return this.#raw.writableLength > 0;
	}

	onDrain(callback: () => void): void {
		if (this.#gone() || this.#hasRoom()) setImmediate(callback);
		else this.#raw.once("drain", callback);
	}

	end(chunk?: Buffer | string): void {
		if (this.#gone()) return;
		if (chunk === undefined) this.#raw.end();
		else {
			this.#bytes += chunk.length;
			this.#raw.end(chunk);
			this.#account?.wrote(chunk.length, this.#raw.writableLength);
		}
	}

	destroy(): void {
		this.#raw.destroy();
	}

	#hasRoom(): boolean {
		const raw = this.#raw;
		// Below Node's own mark no "drain" would follow. A response on a socket of its own does not forget that it was above.
		if (!raw.writableNeedDrain || raw.socket?.writableNeedDrain === false) return true;
		return raw.writableLength < (this.#budget?.underWay(writeHighWater) ?? writeHighWater);
	}

	#gone(): boolean {
		return this.#raw.destroyed || this.#raw.writableEnded;
	}

	/** All writes of one turn of the event loop go out together. A corked ServerResponse would write the end of a chunked body first. */
	#cork(): void {
		const { socket } = this.#raw;
		if (this.#corked || socket === null) return;
		this.#corked = true;
		socket.cork();
		atTurnsEnd(() => {
			this.#corked = false;
			socket.uncork();
		});
	}
}
