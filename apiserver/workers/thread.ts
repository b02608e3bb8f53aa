/** A serving worker: the listener of `http/`, whose requests go to the main thread. */
import { workerData } from "node:worker_threads";
import { ConnectionLimit } from "../../kit/descriptors.ts";
import { createLogger } from "../../kit/log.ts";
import { latestTls } from "../../kit/renewed.ts";
import { SendBudget } from "../../kit/send-budget.ts";
import { acceptErrors } from "../../kit/shortage.ts";
import { userHeaders } from "../authn/frontproxy.ts";
import { type Listening, listen } from "../http/listener.ts";
import { counter, type Order, onMessages, type ToWorker, type WorkerSetup } from "./protocol.ts";
import { Relay } from "./relay.ts";

const figuresEveryMs = 1000;

const setup = workerData as WorkerSetup;
const { counters, tlsFiles, requestHeader } = setup;

/** Its lines go to the main thread's log, which knows what is wanted. */
const log = createLogger({
	level: "debug",
	write(line) {
		const { ts: _, level, msg: message, ...fields } = JSON.parse(line);
		relay.report({ kind: "log", level, message, fields });
	},
});
const onError = (error: unknown) => log.warn("connection failed", { error });
const relay = new Relay(setup.port, setup.frames, counters, onError);
const sendBudget = new SendBudget({ most: setup.mostSendBytes, name: "responses", logger: log });
let listening: Listening | undefined;

async function listenAt(port: number): Promise<void> {
	try {
		listening = await listen({
			host: setup.host,
			port,
			reusePort: true,
			cert: setup.cert,
			key: setup.key,
			clientCa: setup.clientCa,
			frontProxyCa: requestHeader?.ca,
			namesUser: userHeaders(requestHeader),
			latest:
				tlsFiles &&
				latestTls(tlsFiles, (error) => log.warn("renewed certificate not taken up", { file: tlsFiles.cert, error })),
			connectionLimit: new ConnectionLimit({ most: setup.mostConnections, name: "the API's clients", logger: log }),
			sendBudget,
			handler: async (request, response) => relay.begin(request, response),
			onError,
			onAcceptError: acceptErrors(log, "API"),
		});
		relay.report({ kind: "listening", port: listening.port });
	} catch (error) {
		const { message, code } = error as NodeJS.ErrnoException;
		relay.report({ kind: "refused", message, code });
	}
}

function obey(order: Order): void {
	if (order === "drain") listening?.drain();
	else if (order === "destroy") listening?.destroy();
	else if (order === "close") void listening?.close().then(() => relay.report({ kind: "closed" }));
	else void listenAt(order.listen);
}

onMessages<ToWorker>(setup.port, (message) => {
	relay.perform(message);
	const { order } = message;
	// Once what was written is in the sockets.
	if (order !== undefined) setImmediate(() => obey(order));
});

setInterval(() => {
	Atomics.store(counters, counter.sendBytes, sendBudget.bytes);
	Atomics.store(counters, counter.slowClientsEnded, sendBudget.ended);
}, figuresEveryMs);

relay.report({ kind: "ready" });
