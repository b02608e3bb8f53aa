/**
 * The filters every request passes, in upstream's order: recovery, request info, time limit, authentication,
 * impersonation, priority and fairness, authorization; then the handler.
 */
import { randomUUID } from "node:crypto";
import type { Clock, Timer } from "../../kit/clock.ts";
import { readDuration } from "../../kit/duration.ts";
import { type Ending, LateSignal } from "../../kit/late-signal.ts";
import type { Logger } from "../../kit/log.ts";
import type { NamesUser } from "../authn/frontproxy.ts";
import { parseImpersonation } from "../authn/impersonation.ts";
import { type Authenticated, AuthenticationError, type Credentials, type UserInfo } from "../authn/types.ts";
import { bearerToken, tokenFromProtocols, withoutToken } from "../authn/union.ts";
import { Impersonator } from "../authz/impersonation.ts";
import {
	type Attributes,
	type Authorizer,
	pathAttributes,
	requireAllowed,
	resourceAttributes,
} from "../authz/types.ts";
import type { FlowControl } from "../flowcontrol/flowcontrol.ts";
import { ApiError, badRequest, internalError, unauthorized } from "../machinery/errors.ts";
import { parseFieldSelector } from "../machinery/fieldselectors.ts";
import { compressing } from "./compressed.ts";
import { GuardedResponse } from "./guarded.ts";
import type { Metrics } from "./metrics.ts";
import { negotiate, noTransforms, type Representation } from "./negotiate.ts";
import { sendError, sendTooMany, warningHeaders } from "./render.ts";
import { isLongRunning, type RequestInfo, readRequestInfo } from "./request-info.ts";
import { type ApiRequest, type ApiResponse, type Handler, header } from "./types.ts";

/** A request past the filters. */
export interface AdmittedRequest {
	readonly request: ApiRequest;
	readonly response: ApiResponse;
	readonly info: RequestInfo;
	readonly user: UserInfo;
	readonly warnings: string[];
	/** Its signal is aborted when the client is gone or the time is up. */
	readonly ending: Ending;
}

/** Answers a path that is no resource's; false: it is none of its own. */
export type PathHandler = (admitted: AdmittedRequest) => Promise<boolean> | boolean;

export interface ChainOptions {
	readonly authenticator: { authenticate(credentials: Credentials): Promise<Authenticated> };
	readonly authorizer: Authorizer;
	readonly flowControl: FlowControl;
	readonly metrics: () => Metrics;
	readonly clock: Clock;
	readonly log: Logger;
	readonly requestTimeoutMs: number;
	readonly namesUser: NamesUser;
	/** Answers; throws ApiError for what it refuses. */
	readonly handle: (admitted: AdmittedRequest) => Promise<void>;
}

const timedOut = () =>
	new ApiError(504, "Timeout", "Timeout: request did not complete within the allotted timeout", {});

/** An error comes in the form that was asked for; where that is none, in one that people can read. */
function errorFormat(request: ApiRequest): Pick<Representation, "format" | "pretty"> {
	try {
		return negotiate(request, noTransforms);
	} catch {
		return { format: "json", pretty: true };
	}
}

function attributesOf(info: RequestInfo, user: UserInfo, query: URLSearchParams): Attributes {
	if (!info.isResource) return pathAttributes(user, info.verb, info.path);
	const collection = !info.verbInPath && ["list", "watch", "deletecollection"].includes(info.verb);
	const text = query.get("fieldSelector");
	return {
		...resourceAttributes(user, info.verb, {
			namespace: info.namespace,
			apiGroup: info.group,
			apiVersion: info.version,
			resource: info.resource,
			subresource: info.subresource,
			name: info.name,
		}),
		path: info.path,
		fieldSelector: collection && text !== null ? readableSelector(text) : undefined,
	};
}

function readableSelector(text: string) {
	try {
		return parseFieldSelector(text);
	} catch {
		// A selector that cannot be read narrows nothing; the verb will refuse it with its own words.
		return undefined;
	}
}

/**
 * Bytes of an answer for which the server gives it a ms more. Whoever takes a megabyte a second gets a list of any length whole, where
 * upstream would cut it off.
 */
const bytesPerMs = 1000;

interface TimeLimit {
	readonly ms: number;
	/** The client's own: it waits no longer. */
	readonly isAsked: boolean;
}

/** The time a request may take: the server's limit, or less where it asks so (`timeout=10s`). Throws ApiError 400. */
function timeLimitOf(query: URLSearchParams, most: number): TimeLimit {
	const asked = query.get("timeout") ?? "";
	if (asked === "") return { ms: most, isAsked: false };
	try {
		const ms = readDuration(asked);
		return ms > 0 ? { ms: Math.min(ms, most), isAsked: true } : { ms: most, isAsked: false };
	} catch (error) {
		throw badRequest(`invalid timeout specified in the request URL - ${(error as Error).message}`);
	}
}

export function filterChain(options: ChainOptions): Handler {
	const impersonator = new Impersonator(options.authorizer);
	return async (request, inner) => {
		const began = options.clock.monotonic();
		const info = readRequestInfo(request.method, request.path, request.query);
		const longRunning = isLongRunning(info);
		let status = 0;
		const auditId = header(request, "audit-id") ?? randomUUID();
		const coded = compressing(request, inner, { ...info, longRunning });
		const headers: Record<string, string> = { "audit-id": auditId.slice(0, 64) };
		const seat: { leave: () => void } = { leave: () => {} };
		const response = new GuardedResponse(new WithHeaders(coded, headers), (code) => {
			status = code;
			// A watch that has begun is no work but for its events.
			if (longRunning) seat.leave();
		});
		const ending = new LateSignal(request);
		let isLate = false;
		const onTimeout = (limit: TimeLimit) => {
			const earned = limit.isAsked ? 0 : response.bytesWritten / bytesPerMs;
			const left = began + limit.ms + earned - options.clock.monotonic();
			if (earned > 0 && left > 0) {
				timer = options.clock.after(left, () => onTimeout(limit));
				return;
			}
			isLate = true;
			ending.end();
			const raw = response.close();
			if (raw.headSent) raw.destroy();
			else {
				status = 504;
				sendError(raw, timedOut(), errorFormat(request));
			}
		};
		const warnings: string[] = [];
		let timer: Timer | undefined;
		const ended = longRunning ? options.metrics().longRunning(info) : () => {};
		try {
			if (!longRunning) {
				const limit = timeLimitOf(request.query, options.requestTimeoutMs);
				timer = options.clock.after(limit.ms, () => onTimeout(limit));
			}
			await pass(options, impersonator, { request, response, info, ending, longRunning, warnings, headers, seat });
		} catch (error) {
			if (!isLate && !request.signal.aborted) answerError(options, request, response, error, warnings);
		} finally {
			timer?.cancel();
			seat.leave();
			const seconds = (options.clock.monotonic() - began) / 1000;
			const dryRun = request.query.has("dryRun");
			options.metrics().request(info, status, seconds, { dryRun, longRunning, bytes: response.bytesWritten });
			ended();
		}
	};
}

interface Passing {
	readonly request: ApiRequest;
	readonly response: ApiResponse;
	readonly info: RequestInfo;
	readonly ending: Ending;
	readonly longRunning: boolean;
	/** For the client, also where the request is refused. */
	readonly warnings: string[];
	/** Of whatever will be answered. */
	readonly headers: Record<string, string>;
	/** Given back when the request has ended. */
	readonly seat: { leave: () => void };
}

/** How much of the time of a request may go by in a queue. */
const waitingPart = 4;
const longestWaitMs = 60_000;

/** A seat for the request, by its priority; false: it was told to come again. Streams to containers need none. */
async function admitted(options: ChainOptions, passing: Passing, user: UserInfo): Promise<boolean> {
	const { request, response, info, ending, longRunning, headers, seat } = passing;
	if (longRunning && info.verb !== "watch") return true;
	const longestMs = Math.min(longestWaitMs, options.requestTimeoutMs / waitingPart);
	const entrance = options.flowControl.enter(user, info, request.query, ending, longestMs);
	Object.assign(headers, entrance.headers);
	const admission = entrance.admission instanceof Promise ? await entrance.admission : entrance.admission;
	if (admission.admitted) {
		seat.leave = admission.leave;
		return true;
	}
	sendTooMany(response, admission.retryAfter);
	return false;
}

async function pass(options: ChainOptions, impersonator: Impersonator, passing: Passing): Promise<void> {
	const { request, response, info, warnings } = passing;
	const asker = await authenticate(options, request, warnings);
	const wanted = parseImpersonation(request.headers);
	forgetUser(request, options.namesUser);
	const user =
		wanted === undefined ? asker : impersonator.impersonate(wanted, attributesOf(info, asker, request.query));
	if (!(await admitted(options, passing, user))) return;
	requireAllowed(options.authorizer, attributesOf(info, user, request.query));
	await options.handle({ request, response, info, user, warnings, ending: passing.ending });
}

/** Another server that the request is handed on to might believe what its client says there, or use its token. */
function forgetUser(request: ApiRequest, namesUser: NamesUser): void {
	const headers = request.headers as Record<string, string | readonly string[] | undefined>;
	for (const name of Object.keys(headers)) if (namesUser(name)) delete headers[name];
	const protocols = header(request, "sec-websocket-protocol");
	if (protocols === undefined) return;
	const others = withoutToken(protocols.split(",").map((one) => one.trim()));
	headers["sec-websocket-protocol"] = others.length === 0 ? undefined : others.join(", ");
}

async function authenticate(options: ChainOptions, request: ApiRequest, warnings: string[]): Promise<UserInfo> {
	try {
		// Browsers can set no header of a WebSocket but its protocols.
		const token = bearerToken(header(request, "authorization")) ?? tokenFromProtocols(request.webSocket ?? []).token;
		const certificate = request.peerCertificate();
		if (certificate?.verified && certificate.expiresAt !== undefined) {
			options.metrics().certificate((certificate.expiresAt - options.clock.now()) / 1000);
		}
		const found = await options.authenticator.authenticate({
			certificate,
			token,
			headers: request.headers,
		});
		if (found.warning !== undefined) warnings.push(found.warning);
		return found.user;
	} catch (error) {
		if (!(error instanceof AuthenticationError)) throw error;
		options.log.debug("unable to authenticate the request", { reason: error.message });
		throw unauthorized();
	}
}

function answerError(
	options: ChainOptions,
	request: ApiRequest,
	response: ApiResponse,
	error: unknown,
	warnings: readonly string[],
): void {
	const known = error instanceof ApiError;
	if (!known) {
		options.log.error("request failed", {
			method: request.method,
			path: request.path,
			error,
			stack: error instanceof Error ? error.stack : undefined,
		});
	}
	if (response.headSent) {
		response.destroy();
		return;
	}
	const shown = known ? error : internalError("the server failed while it answered this request; see its log");
	sendError(response, shown, errorFormat(request), warningHeaders(warnings));
}

/** Adds headers to whatever is answered. */
class WithHeaders implements ApiResponse {
	readonly #inner: ApiResponse;
	readonly #headers: Readonly<Record<string, string>>;

	constructor(inner: ApiResponse, headers: Readonly<Record<string, string>>) {
		this.#inner = inner;
		this.#headers = headers;
	}

	get headSent(): boolean {
		return this.#inner.headSent;
	}

	get bytesWritten(): number {
		return this.#inner.bytesWritten;
	}

	head(status: number, headers: Readonly<Record<string, string | readonly string[]>>): void {
		this.#inner.head(status, { ...this.#headers, ...headers });
	}

	write(chunk: Buffer, goesOn?: boolean): boolean {
		return this.#inner.write(chunk, goesOn);
	}

	get holds(): boolean {
		return this.#inner.holds;
	}

	onDrain(callback: () => void): void {
		this.#inner.onDrain(callback);
	}

	end(chunk?: Buffer | string): void {
		this.#inner.end(chunk);
	}

	destroy(): void {
		this.#inner.destroy();
	}
}
