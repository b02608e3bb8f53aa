/** The apiserver's metrics, by upstream's names. */
import { registerBuildInfo } from "../../kit/build-info.ts";
import { Counter, Gauge, ProcessRegistry } from "../../kit/metrics.ts";
import type { SendFigures } from "../../kit/send-budget.ts";
import { type Series, SeriesHistogram } from "../../kit/series.ts";
import type { Catalog } from "../scheme/catalog.ts";
import { kubernetesVersion } from "../scheme/kubernetes-version.ts";
import type { GroupVersion } from "../scheme/resources.ts";
import type { RequestInfo } from "./request-info.ts";

const durationBuckets = [
	0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60,
];
/** Of the latency that objectives are about: without the shortest. */
const sliBuckets = durationBuckets.slice(2);
const [hour, day] = [3600, 86_400];
const lifetimeBuckets = [
	0,
	hour / 2,
	hour,
	2 * hour,
	6 * hour,
	12 * hour,
	...[1, 2, 4, 7, 30, 90, 180, 360].map((n) => n * day),
];
const sizeBuckets = [1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];

const requestLabels = ["verb", "group", "version", "resource", "subresource", "scope", "component"] as const;

export interface WatcherCount {
	readonly group: string;
	readonly version: string;
	readonly kind: string;
	readonly count: number;
}

export interface ObjectCount {
	readonly group: string;
	readonly resource: string;
	readonly count: number;
}

export interface AnsweredRequest {
	readonly dryRun: boolean;
	readonly longRunning: boolean;
	/** Of the body. */
	readonly bytes: number;
}

export interface StoreRequest {
	readonly operation: string;
	readonly group: string;
	readonly resource: string;
	readonly failed: boolean;
}

/** What became of the requests with the same labels. */
interface Answered {
	readonly labels: Readonly<Record<string, string>>;
	/** By status code. */
	readonly counts: Map<number, number>;
	/** Absent: long-running. */
	readonly durations: Series | undefined;
	readonly sli: Series | undefined;
	/** Of reads. */
	readonly sizes: Series | undefined;
}

export class Metrics {
	readonly registry = new ProcessRegistry();
	readonly #answered = new Map<string, Answered>();
	readonly #durations = new SeriesHistogram({
		name: "apiserver_request_duration_seconds",
		help: "Response latency in seconds by verb, resource and scope; watches and other long-running requests excluded.",
		buckets: durationBuckets,
		registers: [this.registry],
	});
	readonly #sli = new SeriesHistogram({
		name: "apiserver_request_sli_duration_seconds",
		help: "Response latency in seconds that service level objectives are about: without time spent in webhooks.",
		buckets: sliBuckets,
		registers: [this.registry],
	});
	readonly #sizes = new SeriesHistogram({
		name: "apiserver_response_sizes",
		help: "Bytes of answers to reads, by verb, resource and scope.",
		buckets: sizeBuckets,
		registers: [this.registry],
	});
	readonly #certificates = new SeriesHistogram({
		name: "apiserver_client_certificate_expiration_seconds",
		help: "How long the certificates by which clients authenticate their requests are still valid, in seconds.",
		buckets: lifetimeBuckets,
		registers: [this.registry],
	}).series({});
	readonly #unavailable = new Counter({
		name: "aggregator_unavailable_apiservice_total",
		help: "How often the APIService of this name became unavailable, by reason.",
		labelNames: ["name", "reason"],
		registers: [this.registry],
	});
	readonly #longRunning = new Gauge({
		name: "apiserver_longrunning_requests",
		help: "Watches, logs and other requests without a time limit that are being served.",
		labelNames: requestLabels,
		registers: [this.registry],
	});
	/** Requests to the store, by operation and resource. */
	readonly #stored = new Map<string, Series>();
	readonly #store = new SeriesHistogram({
		name: "etcd_request_duration_seconds",
		help: "Latency of requests to the store in seconds, by operation and resource.",
		buckets: durationBuckets,
		registers: [this.registry],
	});
	readonly #storeErrors = new Counter({
		name: "etcd_request_errors_total",
		help: "Requests to the store that failed, by operation and resource.",
		labelNames: ["operation", "group", "resource"],
		registers: [this.registry],
	});

	readonly #catalog: Catalog;

	constructor(sources: {
		readonly catalog: Catalog;
		readonly inflight: () => { readonly readOnly: number; readonly mutating: number };
		readonly watchers: () => Iterable<WatcherCount>;
		readonly objects: () => Iterable<ObjectCount>;
		readonly historyBytes: () => number;
		readonly sending: () => SendFigures;
	}) {
		this.#catalog = sources.catalog;
		const stored = this.#stored;
		new Counter({
			name: "etcd_requests_total",
			help: "Requests to the store, by operation and resource.",
			labelNames: ["operation", "group", "resource"],
			registers: [this.registry],
			collect() {
				this.reset();
				for (const { labels, count } of stored.values()) this.inc(labels, count);
			},
		});
		const answered = this.#answered;
		new Counter({
			name: "apiserver_request_total",
			help: "Requests by verb, resource, scope and HTTP response code.",
			labelNames: ["dry_run", "code", ...requestLabels],
			registers: [this.registry],
			collect() {
				this.reset();
				for (const { labels, counts } of answered.values()) {
					for (const [code, count] of counts) this.inc({ ...labels, code: String(code) }, count);
				}
			},
		});
		new Counter({
			name: "apiserver_request_terminations_total",
			help: "Requests that were ended to protect the server: it was too busy, or they took too long.",
			labelNames: ["code", ...requestLabels],
			registers: [this.registry],
			collect() {
				this.reset();
				for (const { labels, counts } of answered.values()) {
					const { dry_run: _, ...shown } = labels;
					// An eviction is also refused so while it would disturb too much.
					for (const code of labels["subresource"] === "eviction" ? [504] : [429, 504]) {
						const count = counts.get(code);
						if (count !== undefined) this.inc({ ...shown, code: String(code) }, count);
					}
				}
			},
		});
		const { catalog } = sources;
		new Gauge({
			name: "aggregator_unavailable_apiservice",
			help: "1: the APIService of this name did not answer when it was last asked.",
			labelNames: ["name"],
			registers: [this.registry],
			collect() {
				this.reset();
				const nameOf = ({ group, version }: GroupVersion) => ({ name: `${version}.${group}` });
				for (const gv of catalog.versions()) this.set(nameOf(gv), 0);
				for (const gv of catalog.foreign) this.set(nameOf(gv), Number(!gv.isFresh));
			},
		});
		new Gauge({
			name: "apiserver_current_inflight_requests",
			help: "Requests being served, by kind; long-running ones excluded.",
			labelNames: ["request_kind"],
			registers: [this.registry],
			collect() {
				const { readOnly, mutating } = sources.inflight();
				this.set({ request_kind: "readOnly" }, readOnly);
				this.set({ request_kind: "mutating" }, mutating);
			},
		});
		new Gauge({
			name: "apiserver_registered_watchers",
			help: "Open watches, by resource.",
			labelNames: ["group", "version", "kind"],
			registers: [this.registry],
			collect() {
				this.reset();
				for (const { count, ...labels } of sources.watchers()) this.set(labels, count);
			},
		});
		registerBuildInfo(this.registry, kubernetesVersion);
		new Gauge({
			name: "apiserver_resource_objects",
			help: "Stored objects, by group and resource.",
			labelNames: ["group", "resource"],
			registers: [this.registry],
			collect() {
				for (const { count, ...labels } of sources.objects()) this.set(labels, count);
			},
		});
		new Gauge({
			name: "apiserver_storage_objects",
			help: "Stored objects, by resource.",
			labelNames: ["resource"],
			registers: [this.registry],
			collect() {
				for (const { group, resource, count } of sources.objects()) {
					this.set({ resource: group === "" ? resource : `${resource}.${group}` }, count);
				}
			},
		});
		new Gauge({
			name: "apiserver_watch_cache_history_bytes",
			help: "Bytes kept so that watches can resume.",
			registers: [this.registry],
			collect() {
				this.set(sources.historyBytes());
			},
		});
		const { sending } = sources;
		new Gauge({
			name: "apiserver_send_buffer_bytes",
			help: "Bytes that clients have not taken yet, of all responses.",
			registers: [this.registry],
			collect() {
				this.set(sending().bytes);
			},
		});
		new Gauge({
			name: "apiserver_send_buffer_limit_bytes",
			help: "Bytes that may wait for clients, of all responses; beyond it the slowest are ended.",
			registers: [this.registry],
			collect() {
				this.set(sending().most);
			},
		});
		new Counter({
			name: "apiserver_slow_clients_ended_total",
			help: "Responses ended because too many bytes waited for slow clients.",
			registers: [this.registry],
			collect() {
				this.reset();
				this.inc(sending().ended);
			},
		});
	}

	request(info: RequestInfo, code: number, seconds: number, of: AnsweredRequest): void {
		const { counts, durations, sli, sizes } = this.#answeredAs(info, of);
		counts.set(code, (counts.get(code) ?? 0) + 1);
		durations?.observe(seconds);
		sli?.observe(seconds);
		sizes?.observe(of.bytes);
	}

	#answeredAs(info: RequestInfo, { dryRun, longRunning }: AnsweredRequest): Answered {
		const labels = labelsOf(this.#catalog, info);
		const { verb, group, version, resource, subresource, scope } = labels;
		const key = `${verb} ${group} ${version} ${resource} ${subresource} ${scope} ${dryRun} ${longRunning}`;
		const known = this.#answered.get(key);
		if (known !== undefined) return known;
		const all = { ...labels, dry_run: dryRun ? "All" : "" };
		const isRead = verb === "GET" || verb === "LIST";
		const made = {
			labels: all,
			counts: new Map(),
			durations: longRunning ? undefined : this.#durations.series(all),
			sli: longRunning ? undefined : this.#sli.series(labels),
			sizes: longRunning || !isRead ? undefined : this.#sizes.series(labels),
		};
		this.#answered.set(key, made);
		return made;
	}

	/** A request was authenticated by a certificate that is valid for so long yet. */
	certificate(seconds: number): void {
		this.#certificates.observe(seconds);
	}

	/** An APIService that was available is so no more. */
	unavailable(name: string, reason: string): void {
		this.#unavailable.inc({ name, reason });
	}

	/** A request without a time limit begins; the function is called at its end. */
	longRunning(info: RequestInfo): () => void {
		const labels = labelsOf(this.#catalog, info);
		this.#longRunning.inc(labels);
		return () => this.#longRunning.dec(labels);
	}

	store({ operation, group, resource, failed }: StoreRequest, seconds: number): void {
		const key = `${operation} ${group} ${resource}`;
		const series = this.#stored.get(key) ?? this.#store.series({ operation, group, resource });
		this.#stored.set(key, series);
		series.observe(seconds);
		if (failed) this.#storeErrors.inc({ operation, group, resource });
	}
}

const verbLabels: Readonly<Record<string, string>> = {
	create: "POST",
	update: "PUT",
	patch: "PATCH",
	delete: "DELETE",
	deletecollection: "DELETECOLLECTION",
	get: "GET",
	list: "LIST",
	watch: "WATCH",
};
/** Of paths that are no resource's. */
const methodLabels: Readonly<Record<string, string>> = {
	get: "GET",
	head: "GET",
	post: "POST",
	put: "PUT",
	patch: "PATCH",
	delete: "DELETE",
	options: "OPTIONS",
};
const otherVerb = "other";
const nonResourcePaths: ReadonlySet<string> = new Set([
	"healthz",
	"livez",
	"readyz",
	"metrics",
	"version",
	"api",
	"apis",
	"openapi",
	"openid",
]);

function isServed(catalog: Catalog, { isResource, group, version, resource, subresource }: RequestInfo): boolean {
	const found = isResource ? catalog.find(group, version, resource) : undefined;
	return found !== undefined && (subresource === "" || found.subresources.some(({ name }) => name === subresource));
}

/**
 * As kube-apiserver 1.36.1 labels its requests. Every series is kept for good, so a label has few values, whatever methods
 * and paths clients think of: what is not served has no name here.
 */
function labelsOf(catalog: Catalog, info: RequestInfo) {
	if (!isServed(catalog, info)) {
		const first = info.path.split("/", 2)[1] ?? "";
		return {
			verb: info.isResource ? (verbLabels[info.verb] ?? otherVerb) : (methodLabels[info.verb] ?? otherVerb),
			group: "",
			version: "",
			resource: "",
			subresource: !info.isResource && nonResourcePaths.has(first) ? `/${first}` : "",
			scope: "",
			component: "",
		};
	}
	return {
		verb: verbLabels[info.verb] ?? otherVerb,
		group: info.group,
		version: info.version,
		resource: info.resource,
		subresource: info.subresource,
		scope: scopeOf(info),
		component: "apiserver",
	};
}

function scopeOf({ name, verb, namespace }: RequestInfo): string {
	if (name !== "" || verb === "create") return "resource";
	return namespace === "" ? "cluster" : "namespace";
}
