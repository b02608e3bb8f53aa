/** On the main thread: one serving worker, with its exchanges and what is to be told to it. */
import { MessageChannel, type MessagePort, type Worker } from "node:worker_threads";
import { startThread } from "../../kit/threads.ts";
import type { ClientCertificate } from "../authn/types.ts";
import type { ApiRequest, ApiResponse } from "../http/types.ts";
import type { SharedFrames } from "./frames.ts";
import {
	counter,
	creditBytes,
	type FromWorker,
	type Order,
	onMessages,
	type Piece,
	type Report,
	type RequestHead,
	type ToWorker,
	up,
	type WorkerSetup,
} from "./protocol.ts";
import { type Outbox, RemoteRequest } from "./remote.ts";

export interface LinkOptions {
	readonly setup: Omit<WorkerSetup, "port" | "frames" | "counters">;
	readonly frames: SharedFrames;
	/** There is something to be sent: `flush` is to be called when the turn ends. */
	readonly onOutput: () => void;
	readonly onRequest: (request: ApiRequest, response: ApiResponse) => void;
	readonly onReport: (report: Report) => void;
}

/** Bytes without credit, of all answers of a worker together and of each. One alone must keep up with all that happens. */
const windows = { all: 16 << 20, least: 2 * creditBytes, most: 256 << 10 } as const;
/** Of the texts of known certificates together: some 20,000 of the usual size. */
const mostCertificateBytes = 5 << 20;

export class WorkerLink implements Outbox {
	readonly #options: LinkOptions;
	/** Nobody listens for its errors: what it throws ends the process, as it would on the main thread. */
	readonly #thread: Worker;
	readonly #port: MessagePort;
	readonly #counters = new Int32Array(new SharedArrayBuffer(4 * Object.keys(counter).length));
	readonly #exchanges = new Map<number, RemoteRequest>();
	/** By their JSON: who a certificate's user is, is remembered by the object. */
	readonly #certificates = new Map<string, ClientCertificate>();
	#certificateBytes = 0;
	#steps: unknown[] = [];
	#pieces: Piece[] = [];
	/** Places in `#pieces`. */
	readonly #numbers = new Map<Buffer, number>();
	#order: Order | undefined;
	/** For each of the last messages, where its frames begin; the worker may not have read them. */
	readonly #unread: number[] = [];
	/** Messages. */
	#sent = 0;

	constructor(options: LinkOptions) {
		this.#options = options;
		const { port1, port2: port } = new MessageChannel();
		this.#port = port1;
		const workerData: WorkerSetup = { ...options.setup, port, frames: options.frames.memory, counters: this.#counters };
		this.#thread = startThread("apiserver/workers/thread", { name: "serving", workerData, transferList: [port] });
		onMessages<FromWorker>(port1, (message) => this.#take(message));
	}

	get window(): number {
		return Math.max(windows.least, Math.min(windows.most, windows.all / this.#exchanges.size));
	}

	/** One of `counter`. */
	read(which: number): number {
		return Atomics.load(this.#counters, which);
	}

	/** The position of the first frame that the worker may still read. */
	oldestUnread(): number | undefined {
		const unread = (this.#sent - this.read(counter.messagesRead)) | 0;
		this.#unread.splice(0, this.#unread.length - unread);
		return this.#unread[0];
	}

	tell(step: number, exchange: number, value: unknown): void {
		if (this.#steps.push(step, exchange, value) === 3) this.#options.onOutput();
	}

	piece(bytes: Buffer): number {
		let number = this.#numbers.get(bytes);
		if (number === undefined) {
			const at = this.#options.frames.put(bytes);
			// A copy of its own: a view would take along all the memory that it is part of.
			number = this.#pieces.push(at === undefined ? new Uint8Array(bytes) : [at, bytes.length]) - 1;
			this.#numbers.set(bytes, number);
		}
		return number;
	}

	forget(exchange: number): void {
		this.#exchanges.delete(exchange);
	}

	/** Sent at once, behind what was told before. */
	order(order: Order): void {
		this.#order = order;
		this.flush();
	}

	flush(): void {
		if (this.#steps.length === 0 && this.#order === undefined) return;
		const message: ToWorker = { steps: this.#steps, pieces: this.#pieces, order: this.#order };
		const copies = this.#pieces.filter((piece) => piece instanceof Uint8Array);
		this.#port.postMessage(
			message,
			copies.map(({ buffer }) => buffer as ArrayBuffer),
		);
		this.#steps = [];
		this.#pieces = [];
		this.#numbers.clear();
		this.#order = undefined;
		this.#unread.push(this.#options.frames.turn);
		this.#sent++;
		// Also where no frames are put any more, the list stays short.
		this.oldestUnread();
	}

	/** Ends the thread, and with it the connections that it still has. */
	async end(): Promise<void> {
		await this.#thread.terminate();
		this.#port.close();
		for (const request of this.#exchanges.values()) request.leave();
	}

	#take({ steps, weight, report }: FromWorker): void {
		for (let i = 0; i < steps.length; i += 3) this.#step(steps[i] as number, steps[i + 1] as number, steps[i + 2]);
		Atomics.add(this.#counters, counter.weightRead, weight);
		if (report !== undefined) this.#options.onReport(report);
	}

	#step(step: number, id: number, value: unknown): void {
		if (step === up.request) {
			const head = value as RequestHead;
			const request = new RemoteRequest(this, id, head, this.#certificate(head.certificate));
			this.#exchanges.set(id, request);
			this.#options.onRequest(request, request.response);
			return;
		}
		// Absent: it was answered meanwhile.
		const request = this.#exchanges.get(id);
		if (step === up.credit) request?.response.onCredit(value as number);
		else if (step === up.body) request?.onBody(value as Uint8Array);
		else if (step === up.bodyTooLarge) request?.onBodyTooLarge(value as number);
		else if (step === up.chunk) request?.onChunk(value as Uint8Array | null);
		else request?.leave();
	}

	#certificate(json: string | undefined): ClientCertificate | undefined {
		if (json === undefined) return undefined;
		let certificate = this.#certificates.get(json);
		if (certificate === undefined) {
			this.#certificateBytes += json.length;
			if (this.#certificateBytes > mostCertificateBytes) {
				this.#certificates.clear();
				this.#certificateBytes = json.length;
			}
			certificate = JSON.parse(json) as ClientCertificate;
			this.#certificates.set(json, certificate);
		}
		return certificate;
	}
}
