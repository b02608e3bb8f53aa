/** The API's port: TLS, and behind it HTTP/2 or HTTP/1.1, as the client's ALPN says. */
import type { Socket } from "node:net";
import { createServer, type TLSSocket } from "node:tls";
import type { ConnectionLimit } from "../../kit/descriptors.ts";
import type { Http2Connection } from "../../kit/http2/connection.ts";
import { type ListenAt, listenAt, portOf } from "../../kit/listen.ts";
import { type Latest, serveLatest, type TlsTexts } from "../../kit/renewed.ts";
import type { SendBudget } from "../../kit/send-budget.ts";
import { defaultTlsPolicy } from "../../kit/tls-policy.ts";
import { type NamesUser, userHeaders } from "../authn/frontproxy.ts";
import type { ClientRequest, Serving } from "./client-request.ts";
import { Http1Connections } from "./http1.ts";
import { serveHttp2 } from "./http2.ts";
import { defaultIdleLimits, type IdleLimits } from "./idle.ts";
import { Peers } from "./peers.ts";
import type { ApiRequest, ApiResponse } from "./types.ts";

export interface ListenOptions<Request = ApiRequest> extends ListenAt {
	/** PEM. */
	readonly cert: string;
	readonly key: string;
	/** PEM: the authorities of client certificates. Without it none is asked for. */
	readonly clientCa?: string | undefined;
	/** PEM: the authorities of front proxies' certificates. */
	readonly frontProxyCa?: string | undefined;
	/** By default what upstream's front proxies say, and impersonation. */
	readonly namesUser?: NamesUser | undefined;
	/** Gives the three for each new connection, from files that may be renewed. Absent: those above never change. */
	readonly latest?: Latest<TlsTexts> | undefined;
	readonly handler: (request: Request, response: ApiResponse) => Promise<void>;
	/** Other listeners that say so, too, may have the same address. */
	readonly reusePort?: boolean | undefined;
	/** Absent: no limit. */
	readonly connectionLimit?: ConnectionLimit | undefined;
	/** Of all responses together. Absent: each has its high water only. */
	readonly sendBudget?: SendBudget | undefined;
	readonly idle?: IdleLimits | undefined;
	/** A handler that rejects: a bug, or a client that vanished. */
	readonly onError: (error: unknown) => void;
	/** A connection that cannot be accepted. Absent: `onError`. */
	readonly onAcceptError?: ((error: Error) => void) | undefined;
}

export interface Listening {
	readonly port: number;
	/** Stops taking connections; resolves when the open ones have ended, which `destroy` brings about. */
	close(): Promise<void>;
	/** Ends idle connections now and tells HTTP/2 clients to go elsewhere. */
	drain(): void;
	destroy(): void;
}

/** `listen`, or what stands in for it. */
export type Listen = (options: ListenOptions) => Promise<Listening>;

/** A TLS handshake that takes longer ends its connection. */
const handshakeTimeoutMs = 10_000;

/** Where the handler rejects, that is told and the answer is cut. */
export const answerBy =
	<Request>(handler: (request: Request, response: ApiResponse) => Promise<void>, onError: (error: unknown) => void) =>
	(request: Request, response: ApiResponse): void => {
		handler(request, response).catch((error: unknown) => {
			onError(error);
			response.destroy();
		});
	};

/** Listens; rejects when the address is taken. */
export async function listen(options: ListenOptions<ClientRequest>): Promise<Listening> {
	const { onError, handler } = options;
	const peers = new Peers(() => options.latest?.().ca ?? options.clientCa, options.frontProxyCa);
	const serving: Serving = {
		peers,
		namesUser: options.namesUser ?? userHeaders(undefined),
		connectionLimit: options.connectionLimit,
		sendBudget: options.sendBudget,
		answer: answerBy(handler, onError),
		onError,
	};
	const authorities = [options.clientCa, options.frontProxyCa].filter((ca) => ca !== undefined);
	const server = createServer({
		...defaultTlsPolicy,
		cert: options.cert,
		key: options.key,
		...(authorities.length === 0 ? {} : { ca: authorities }),
		requestCert: authorities.length > 0,
		rejectUnauthorized: false,
		handshakeTimeout: handshakeTimeoutMs,
		ALPNProtocols: ["h2", "http/1.1"],
	});
	serveLatest(server, peers.latest(options.latest), defaultTlsPolicy);
	const sockets = new Set<TLSSocket>();
	const http1 = new Http1Connections(serving);
	const http2 = new Set<Http2Connection>();
	const stopping = "the server is stopping";
	let isDraining = false;
	server.on("connection", (socket: Socket) => options.connectionLimit?.enter(socket));
	server.on("secureConnection", (socket: TLSSocket) => {
		sockets.add(socket);
		socket.once("close", () => sockets.delete(socket));
		if (socket.alpnProtocol !== "h2") {
			socket.setNoDelay(true);
			http1.take(socket);
			return;
		}
		const connection = serveHttp2(socket, serving, options.idle ?? defaultIdleLimits);
		http2.add(connection);
		socket.once("close", () => http2.delete(connection));
		// Its handshake took until now.
		if (isDraining) connection.shutdown(stopping);
	});
	server.on("tlsClientError", () => {});
	await listenAt(server, options, options);
	server.on("error", options.onAcceptError ?? onError);
	return {
		port: portOf(server),
		close: () =>
			new Promise((resolve) =>
				server.close(() => {
					http1.close();
					resolve();
				}),
			),
		drain() {
			isDraining = true;
			for (const connection of http2) connection.shutdown(stopping);
			http1.drain();
		},
		destroy() {
			for (const socket of sockets) socket.destroy();
		},
	};
}
