/** Both ways in which a replica serves its port, for tests of what is to be the same in both. */
import { createLogger } from "../../kit/log.ts";
import type { KeyPair } from "../../kit/pki.ts";
import { type Listening, listen } from "../http/listener.ts";
import type { Handler } from "../http/types.ts";
import { listenInWorkers, type ServedPort, type WorkersOptions } from "../workers/listener.ts";

/** At a free port of loopback. A failure that the listener would log is thrown. */
export type Opener = (pair: KeyPair, handler: Handler) => Promise<Listening>;

function fail(error: unknown): never {
	throw error;
}

export const inWorkers = (pair: KeyPair, handler: Handler, more: Partial<WorkersOptions> = {}): Promise<ServedPort> =>
	listenInWorkers({
		count: 2,
		host: "127.0.0.1",
		port: 0,
		cert: pair.cert,
		key: pair.key,
		clientCa: undefined,
		tlsFiles: undefined,
		requestHeader: undefined,
		mostConnections: 1000,
		mostSendBytes: 256 << 20,
		handler,
		log: createLogger({ write: (line) => fail(new Error(line)) }),
		...more,
	});

export const openers: Readonly<Record<string, Opener>> = {
	"on the main thread": (pair, handler) => listen({ host: "127.0.0.1", port: 0, ...pair, handler, onError: fail }),
	"in workers": inWorkers,
};
