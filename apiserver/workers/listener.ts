/** The API's port, served by worker threads: each listens at it (SO_REUSEPORT), and the system spreads connections over them. */
import { createServer } from "node:net";
import { availableParallelism } from "node:os";
import { type ListenAt, listenAt } from "../../kit/listen.ts";
import type { Logger } from "../../kit/log.ts";
import type { SendFigures } from "../../kit/send-budget.ts";
import { answerBy, type Listening } from "../http/listener.ts";
import type { Handler } from "../http/types.ts";
import { SharedFrames } from "./frames.ts";
import { WorkerLink } from "./link.ts";
import { counter, type Order, type Report, type WorkerSetup } from "./protocol.ts";

/** Beyond these the main thread is the limit. */
const mostByDefault = 4;

/**
 * How many workers a machine of so many processors gets. None below four: a message between threads costs more than it gains where
 * they take turns with the main thread and the store. None either where connections are not spread over listeners, as on macOS.
 */
export function defaultWorkers(processors = availableParallelism(), platform = process.platform): number {
	return platform !== "linux" || processors < 4 ? 0 : Math.min(mostByDefault, Math.floor(processors / 2));
}

/** Limits are those of all workers together. */
export interface WorkersOptions extends Omit<WorkerSetup, "port" | "frames" | "counters"> {
	/** At least 1. */
	readonly count: number;
	/** 0: any that is free. */
	readonly port: number;
	readonly handler: Handler;
	readonly log: Logger;
	/** Bytes of the memory for frames; what does not fit is copied for each worker. */
	readonly frameBytes?: number | undefined;
}

export interface ServedPort extends Listening {
	/** What waits for its clients. Of workers: their send budgets together, as they were a second ago at most. */
	readonly sending: () => SendFigures;
}

/** Rejects as `listen` would. Listeners that share a port would also share it with another replica that was given the same. */
async function requireFree(at: ListenAt): Promise<void> {
	const probe = createServer((socket) => socket.destroy());
	await listenAt(probe, at);
	await new Promise((resolve) => probe.close(resolve));
}

/** Listens; rejects when the address is taken. */
export async function listenInWorkers(options: WorkersOptions): Promise<ServedPort> {
	const workers = new Workers(options);
	try {
		await workers.listen();
	} catch (error) {
		await workers.end();
		throw error;
	}
	return workers;
}

class Workers implements ServedPort {
	port = 0;
	readonly #options: WorkersOptions;
	readonly #frames: SharedFrames;
	readonly #links: readonly WorkerLink[];
	/** For the next report of each, other than lines of the log. */
	readonly #waiting = new Map<WorkerLink, (report: Report) => void>();
	#isScheduled = false;
	#closed: Promise<void> | undefined;

	constructor(options: WorkersOptions) {
		this.#options = options;
		const { count, port: _, handler, log, frameBytes = 32 << 20, ...all } = options;
		const setup = {
			...all,
			mostConnections: Math.ceil(all.mostConnections / count),
			mostSendBytes: Math.ceil(all.mostSendBytes / count),
		};
		const onRequest = answerBy(handler, (error) => log.warn("connection failed", { error }));
		this.#frames = new SharedFrames(frameBytes, () => this.#oldestUnread());
		this.#links = Array.from({ length: count }, () => {
			const link: WorkerLink = new WorkerLink({
				setup,
				frames: this.#frames,
				onOutput: () => this.#schedule(),
				onRequest,
				onReport: (report) => {
					if (report.kind === "log") log[report.level](report.message, report.fields);
					else this.#waiting.get(link)?.(report);
				},
			});
			return link;
		});
	}

	readonly sending = (): SendFigures => {
		const sum = (which: number) => this.#links.reduce((sum, link) => sum + link.read(which), 0);
		return { most: this.#options.mostSendBytes, bytes: sum(counter.sendBytes), ended: sum(counter.slowClientsEnded) };
	};

	async listen(): Promise<void> {
		const { host, port } = this.#options;
		await Promise.all(this.#links.map((link) => this.#nextReport(link)));
		// A port that the system chooses is nobody else's.
		if (port !== 0) await requireFree({ host, port });
		this.port = port;
		for (const link of this.#links) {
			link.order({ listen: this.port });
			const report = await this.#nextReport(link);
			if (report.kind === "refused") throw Object.assign(new Error(report.message), { code: report.code });
			if (report.kind === "listening") this.port = report.port;
		}
	}

	close(): Promise<void> {
		this.#closed ??= this.#close();
		return this.#closed;
	}

	drain(): void {
		this.#order("drain");
	}

	destroy(): void {
		this.#order("destroy");
	}

	async end(): Promise<void> {
		await Promise.all(this.#links.map((link) => link.end()));
	}

	async #close(): Promise<void> {
		this.#order("close");
		await Promise.all(this.#links.map((link) => this.#nextReport(link)));
		await this.end();
	}

	#order(order: Order): void {
		this.#flush();
		for (const link of this.#links) link.order(order);
	}

	#nextReport(link: WorkerLink): Promise<Report> {
		return new Promise((resolve) => this.#waiting.set(link, resolve));
	}

	#oldestUnread(): number | undefined {
		let oldest: number | undefined;
		for (const link of this.#links) {
			const position = link.oldestUnread();
			if (position !== undefined && (oldest === undefined || position < oldest)) oldest = position;
		}
		return oldest;
	}

	#schedule(): void {
		if (this.#isScheduled) return;
		this.#isScheduled = true;
		setImmediate(() => {
			this.#isScheduled = false;
			this.#flush();
		});
	}

	#flush(): void {
		for (const link of this.#links) link.flush();
		this.#frames.endTurn();
	}
}
