/** On the main thread: a request that a worker has read, and its answer, behind the seam of `http/types.ts`. */
import { Duplex, Readable } from "node:stream";
import { LateSignal } from "../../kit/late-signal.ts";
import type { ClientCertificate } from "../authn/types.ts";
import { bodyTooLarge, ClientGone, TargetedRequest } from "../http/client-request.ts";
import type { ApiRequest, ApiResponse, Headers, Tunnel } from "../http/types.ts";
import { down, type RequestHead, type ResponseHead } from "./protocol.ts";

/** The way to the worker, as an exchange needs it. */
export interface Outbox {
	tell(step: number, exchange: number, value: unknown): void;
	/** The number by which steps of this turn name `bytes`. */
	piece(bytes: Buffer): number;
	/** Bytes of one answer that may be without credit; never fewer than `creditBytes`. */
	readonly window: number;
	/** Nothing that the worker says of it matters any more. */
	forget(exchange: number): void;
}

const noBytes = Buffer.alloc(0);

const asBuffer = (bytes: Uint8Array) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

export class RemoteRequest extends TargetedRequest implements ApiRequest {
	readonly headers: Headers;
	readonly remoteAddress: string;
	readonly httpVersion: ApiRequest["httpVersion"];
	readonly webSocket: readonly string[] | undefined;
	readonly tunnel: (() => Tunnel) | undefined;
	readonly response: RemoteResponse;
	readonly #outbox: Outbox;
	readonly #id: number;
	readonly #gone: LateSignal;
	readonly #certificate: ClientCertificate | undefined;
	readonly #shortBody: number | undefined;
	/** Settles with the whole body; made when it comes or is asked for. */
	#body: PromiseWithResolvers<Buffer> | undefined;
	/** The body as it comes, or the tunnel; undefined again after its end has come. */
	#input: Readable | undefined;
	#over = false;

	constructor(outbox: Outbox, id: number, head: RequestHead, certificate: ClientCertificate | undefined) {
		const gone = new LateSignal();
		super(head.method, head.target, gone);
		this.#gone = gone;
		this.#outbox = outbox;
		this.#id = id;
		this.#certificate = certificate;
		this.#shortBody = head.shortBody;
		this.headers = head.headers;
		this.remoteAddress = head.remoteAddress;
		this.httpVersion = head.httpVersion;
		this.webSocket = head.webSocket;
		this.tunnel = head.mayTunnel ? () => this.#tunnel() : undefined;
		this.response = new RemoteResponse(outbox, id, () => this.leave());
	}

	peerCertificate(): ClientCertificate | undefined {
		return this.#certificate;
	}

	body(limit: number): Promise<Buffer> {
		if (this.#over) return Promise.reject(new ClientGone());
		if (this.#shortBody === undefined) this.#outbox.tell(down.readBody, this.#id, limit);
		else if (this.#shortBody > limit) return Promise.reject(bodyTooLarge(limit));
		this.#body ??= Promise.withResolvers();
		return this.#body.promise;
	}

	stream(): Readable {
		if (this.#shortBody === undefined) {
			const body = new Readable({ read: () => this.#pull() });
			body.once("close", () => this.#outbox.tell(down.discard, this.#id, null));
			return this.#read(body);
		}
		const body = new Readable({ read: () => {} });
		this.body(this.#shortBody).then(
			(bytes) => {
				body.push(bytes);
				body.push(null);
			},
			() => body.destroy(),
		);
		return body;
	}

	#pull(): void {
		this.#outbox.tell(down.pull, this.#id, null);
	}

	#read<Input extends Readable>(input: Input): Input {
		this.#input = input;
		if (this.#over) input.destroy();
		return input;
	}

	#tunnel(): Tunnel {
		const { response } = this;
		response.becomeTunnel();
		const socket: Duplex = new Duplex({
			// As the connection itself.
			allowHalfOpen: false,
			read: () => this.#pull(),
			write(chunk: Buffer, _encoding, done) {
				if (response.write(chunk)) done();
				else response.onDrain(done);
			},
			final: (done) => {
				this.#outbox.tell(down.end, this.#id, null);
				done();
			},
			destroy(error, done) {
				// Where both sides have said all, the last of it may still be on its way to the client.
				if (!socket.readableEnded || !socket.writableFinished) response.destroy();
				done(error);
			},
		});
		return { socket: this.#read(socket), first: noBytes };
	}

	onBody(bytes: Uint8Array): void {
		(this.#body ??= Promise.withResolvers()).resolve(asBuffer(bytes));
	}

	onBodyTooLarge(limit: number): void {
		this.#body?.reject(bodyTooLarge(limit));
	}

	/** Null: the end. */
	onChunk(bytes: Uint8Array | null): void {
		this.#input?.push(bytes && asBuffer(bytes));
		if (bytes === null) this.#input = undefined;
	}

	/** The client is gone, or has its answer: whoever still works for it may stop. */
	leave(): void {
		if (this.#over) return;
		this.#over = true;
		this.#outbox.forget(this.#id);
		this.response.close();
		this.#body?.reject(new ClientGone());
		this.#input?.destroy();
		this.#gone.end();
	}
}

export class RemoteResponse implements ApiResponse {
	/** What is written is copied at once. */
	readonly holds = false;
	readonly #outbox: Outbox;
	readonly #id: number;
	readonly #onEnd: () => void;
	#headSent = false;
	#bytes = 0;
	/** Of `#bytes`, those that the connection has not taken yet, as far as is known here. */
	#underWay = 0;
	#waiting: (() => void)[] | undefined;
	#closed = false;

	/** `onEnd` is called once the answer has been given. */
	constructor(outbox: Outbox, id: number, onEnd: () => void) {
		this.#outbox = outbox;
		this.#id = id;
		this.#onEnd = onEnd;
	}

	get headSent(): boolean {
		return this.#headSent;
	}

	get bytesWritten(): number {
		return this.#bytes;
	}

	head(...head: ResponseHead): void {
		this.#headSent = true;
		this.#tell(down.head, head);
	}

	/** Whoever takes the connection answers on it. */
	becomeTunnel(): void {
		this.#headSent = true;
		this.#tell(down.tunnel, null);
	}

	write(chunk: Buffer, goesOn?: boolean): boolean {
		this.#bytes += chunk.length;
		if (this.#closed) return true;
		this.#underWay += chunk.length;
		this.#outbox.tell(goesOn === true ? down.writeOn : down.write, this.#id, this.#outbox.piece(chunk));
		return this.#hasRoom();
	}

	onDrain(callback: () => void): void {
		if (this.#hasRoom()) setImmediate(callback);
		else (this.#waiting ??= []).push(callback);
	}

	end(chunk?: Buffer | string): void {
		const last = typeof chunk === "string" ? Buffer.from(chunk) : chunk;
		this.#bytes += last?.length ?? 0;
		if (this.#closed) return;
		this.#tell(down.end, last === undefined ? null : this.#outbox.piece(last));
		this.#onEnd();
	}

	destroy(): void {
		this.#tell(down.destroy, null);
		this.#onEnd();
	}

	onCredit(bytes: number): void {
		this.#underWay -= bytes;
		if (!this.#hasRoom()) return;
		const waiting = this.#waiting ?? [];
		this.#waiting = undefined;
		for (const callback of waiting) callback();
	}

	/** From now on what is written goes nowhere. */
	close(): void {
		this.#closed = true;
		for (const callback of this.#waiting ?? []) setImmediate(callback);
		this.#waiting = undefined;
	}

	#hasRoom(): boolean {
		return this.#closed || this.#underWay < this.#outbox.window;
	}

	#tell(step: number, value: unknown): void {
		if (!this.#closed) this.#outbox.tell(step, this.#id, value);
	}
}
