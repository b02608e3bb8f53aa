/** A replica's port with its limits, served by the main thread or by workers. */
import { ConnectionLimit, descriptorLimit } from "../kit/descriptors.ts";
import type { Logger } from "../kit/log.ts";
import { defaultSendBudget, SendBudget } from "../kit/send-budget.ts";
import { acceptErrors } from "../kit/shortage.ts";
import { userHeaders } from "./authn/frontproxy.ts";
import type { Listen } from "./http/listener.ts";
import type { Handler } from "./http/types.ts";
import type { ApiserverOptions } from "./options.ts";
import { listenInWorkers, type ServedPort } from "./workers/listener.ts";

/** Runtime, connections to the store and to kubelets. */
const reservedDescriptors = 160;

/** Resolves when it listens, by `open` where there are no workers; rejects when the address is taken. */
export async function openPort(
	options: ApiserverOptions,
	handler: Handler,
	log: Logger,
	open: Listen,
): Promise<ServedPort> {
	const { bindAddress: host, securePort: port, tlsCert: cert, tlsKey: key, clientCa, requestHeader } = options;
	const common = { host, port, cert, key, clientCa, handler };
	const mostConnections = Math.max(16, Math.min(20_000, descriptorLimit() - reservedDescriptors));
	const mostSendBytes = defaultSendBudget();
	if (options.servingWorkers !== undefined) {
		const { count, tlsFiles } = options.servingWorkers;
		return listenInWorkers({ ...common, count, tlsFiles, requestHeader, mostConnections, mostSendBytes, log });
	}
	const sendBudget = new SendBudget({ most: mostSendBytes, name: "responses", logger: log });
	const listening = await open({
		...common,
		frontProxyCa: requestHeader?.ca,
		namesUser: userHeaders(requestHeader),
		latest: options.latestTls,
		onError: (error) => log.warn("connection failed", { error }),
		onAcceptError: acceptErrors(log, "API"),
		connectionLimit: new ConnectionLimit({ most: mostConnections, name: "the API's clients", logger: log }),
		sendBudget,
	});
	return { ...listening, sending: () => sendBudget };
}
