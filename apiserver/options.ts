/** What an apiserver replica is told; names follow kube-apiserver's flags. */
import type { Clock } from "../kit/clock.ts";
import type { Logger } from "../kit/log.ts";
import type { Random } from "../kit/random.ts";
import type { Latest, TlsFiles, TlsTexts } from "../kit/renewed.ts";
import type { StoreClient } from "../store/api.ts";
import type { RequestHeaderOptions } from "./authn/frontproxy.ts";
import type { ProxyTls } from "./registry/aggregation/client.ts";
import type { KubeletTls } from "./registry/kubelet-client.ts";
import type { EncryptionFile } from "./storage/encryption/document.ts";
import type { StorageMediaType } from "./storage/forms.ts";

export interface ServingWorkers {
	/** At least 1. */
	readonly count: number;
	/** Those of `latestTls`, which each worker reads for itself. */
	readonly tlsFiles?: TlsFiles | undefined;
}

export interface ApiserverOptions {
	/** The caller's, which also closes it. */
	readonly store: StoreClient;
	readonly bindAddress: string;
	/** 0: a free one. */
	readonly securePort: number;
	/** Told to others as this server's; by default the bind address. */
	readonly advertiseAddress?: string | undefined;
	/** PEM. */
	readonly tlsCert: string;
	readonly tlsKey: string;
	/** PEM: authorities of client certificates. */
	readonly clientCa?: string | undefined;
	/** Gives the three for each new connection, from files that may be renewed. Absent: those above never change. */
	readonly latestTls?: Latest<TlsTexts> | undefined;
	/** Threads that serve the connections. Absent: the main thread does. */
	readonly servingWorkers?: ServingWorkers | undefined;
	/** Front proxies that may say who the user is. */
	readonly requestHeader?: RequestHeaderOptions | undefined;
	/** Who this server is to extension servers. */
	readonly proxyTls?: ProxyTls | undefined;
	/** Bootstrap tokens in Secrets are accepted. */
	readonly bootstrapTokens?: boolean | undefined;
	/** Text of a token file (CSV), and its name for messages. */
	readonly tokenFile?: { readonly text: string; readonly name: string } | undefined;
	/** PEM texts of keys that may have signed service account tokens. */
	readonly serviceAccountKeys?: readonly { readonly pem: string; readonly name: string }[] | undefined;
	readonly serviceAccountSigningKey?: { readonly pem: string; readonly name: string } | undefined;
	readonly serviceAccountIssuers?: readonly string[] | undefined;
	readonly serviceAccountMaxTokenExpirationSeconds?: number | undefined;
	readonly apiAudiences?: readonly string[] | undefined;
	/** Root of all keys without the slash at its end; `/registry`. */
	readonly etcdPrefix?: string | undefined;
	/** What objects are written as; JSON by default. All are read. */
	readonly storageMediaType?: StorageMediaType | undefined;
	readonly encryptionProviderConfig?: EncryptionFile | undefined;
	/** Its text by now, asked for every minute. Absent: it never changes. */
	readonly latestEncryptionProviderConfig?: (() => Promise<string>) | undefined;
	readonly serviceClusterIpRange?: string | undefined;
	/** `30000-32767`. */
	readonly serviceNodePortRange?: string | undefined;
	readonly authorizationModes?: readonly string[] | undefined;
	readonly anonymousAuth?: boolean | undefined;
	readonly enableAdmissionPlugins?: readonly string[] | undefined;
	readonly disableAdmissionPlugins?: readonly string[] | undefined;
	/** Configuration documents of admission plugins, by the plugins' names. */
	readonly admissionConfigurations?: ReadonlyMap<string, unknown> | undefined;
	readonly kubeletTls?: KubeletTls | undefined;
	/** Containers may run privileged; without it pods and templates that ask for it are refused. */
	readonly allowPrivileged?: boolean | undefined;
	/** Endpoints and endpoint slices may have addresses of the loopback range, as pods of `process` nodes do. */
	readonly allowLoopbackEndpoints?: boolean | undefined;
	readonly maxRequestsInflight?: number | undefined;
	readonly maxMutatingRequestsInflight?: number | undefined;
	readonly requestTimeoutMs?: number | undefined;
	readonly minRequestTimeoutSeconds?: number | undefined;
	readonly eventTtlSeconds?: number | undefined;
	readonly defaultNotReadyTolerationSeconds?: number | undefined;
	readonly defaultUnreachableTolerationSeconds?: number | undefined;
	readonly shutdownDelayMs?: number | undefined;
	/** 0: never. */
	readonly compactionIntervalMs?: number | undefined;
	/** Bytes of history kept for each resource, for watches to resume from. */
	readonly watchHistory?: { readonly events: number; readonly bytes: number } | undefined;
	readonly clock?: Clock | undefined;
	readonly random?: Random | undefined;
	readonly log?: Logger | undefined;
}

export const defaults = {
	etcdPrefix: "/registry",
	serviceClusterIpRange: "10.0.0.0/24",
	serviceNodePortRange: "30000-32767",
	/** Safe alone; upstream's default would be AlwaysAllow. */
	authorizationModes: ["Node", "RBAC"],
	serviceAccountIssuer: "https://kubernetes.default.svc.cluster.local",
	allowPrivileged: false,
	certDir: "/var/run/kubernetes",
	maxRequestsInflight: 400,
	maxMutatingRequestsInflight: 200,
	requestTimeoutMs: 60_000,
	minRequestTimeoutSeconds: 1800,
	eventTtlSeconds: 3600,
	tolerationSeconds: 300,
	compactionIntervalMs: 300_000,
} as const;

/** `30000-32767`, or `30000+2767` as upstream also takes it. Throws Error. */
export function parsePortRange(text: string): { readonly first: number; readonly last: number } {
	const match = /^(\d+)([-+])(\d+)$/.exec(text);
	const first = Number(match?.[1]);
	const last = match?.[2] === "+" ? first + Number(match[3]) : Number(match?.[3]);
	if (match === null || first < 1 || last < first || last > 65_535) {
		throw new Error(`invalid port range ${JSON.stringify(text)}: it must be like 30000-32767, within 1-65535`);
	}
	return { first, last };
}
