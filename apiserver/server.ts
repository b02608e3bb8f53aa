/** One replica of the API: its caches, its filters, its socket, and the hooks that run when it has started. */
import { type Clock, sleep, systemClock } from "../kit/clock.ts";
import { createLogger, type Logger } from "../kit/log.ts";
import { systemRandom } from "../kit/random.ts";
import type { SendFigures } from "../kit/send-budget.ts";
import { Steps } from "../kit/steps.ts";
import { admissionChain } from "./admission/chain.ts";
import { deviceAuthorization } from "./admission/devices.ts";
import { dynamicAdmission } from "./admission/dynamic/index.ts";
import { policyAuthorization } from "./admission/dynamic/policy-authorization.ts";
import { rbacEscalation } from "./admission/escalation.ts";
import { AdmissionMetrics } from "./admission/metrics.ts";
import { bootstrapTokenAuthenticator } from "./authn/bootstrap-token.ts";
import { frontProxyAuthenticator, userHeaders } from "./authn/frontproxy.ts";
import { TokenIssuer } from "./authn/issuer.ts";
import { SecretTokenAuthenticator } from "./authn/secret-token.ts";
import { ServiceAccountAuthenticator } from "./authn/serviceaccount.ts";
import { parseTokenFile, tokenFileAuthenticator } from "./authn/tokenfile.ts";
import type { TokenAuthenticator } from "./authn/types.ts";
import { bearerAuthenticator, forApiOnly, requestAuthenticator, unionTokenAuthenticator } from "./authn/union.ts";
import { certificateAuthenticator } from "./authn/x509.ts";
import { nodeRules } from "./authz/bootstrap.ts";
import { NodeAuthorizer } from "./authz/node.ts";
import { RbacEvaluator } from "./authz/rbac.ts";
import type { Authorizer } from "./authz/types.ts";
import { authorizerForModes } from "./authz/union.ts";
import { Cacher } from "./cache/cacher.ts";
import { defaultHistoryLimits } from "./cache/history.ts";
import { FlowControl } from "./flowcontrol/flowcontrol.ts";
import { filterChain } from "./http/chain.ts";
import { healthChecks, type Lifecycle } from "./http/checks.ts";
import { type Listen, type Listening, listen } from "./http/listener.ts";
import { Metrics } from "./http/metrics.ts";
import { pathHandlers } from "./http/paths.ts";
import { allowsAnonymous, insecureChoices } from "./insecure.ts";
import { readSigningKey, readVerifyingKeys, verifyingKeyOf } from "./machinery/token-keys.ts";
import { type ApiserverOptions, defaults, parsePortRange } from "./options.ts";
import { openPort } from "./port.ts";
import { ExtensionClient } from "./registry/aggregation/client.ts";
import { type Aggregation, ApiServiceController } from "./registry/aggregation/controller.ts";
import { Remotes } from "./registry/aggregation/remotes.ts";
import { ServiceAddresses } from "./registry/allocators/addresses.ts";
import { parseServiceRanges } from "./registry/allocators/cidr.ts";
import { namedShare, RangeAllocator } from "./registry/allocators/range.ts";
import { publishTrustedClients } from "./registry/bootstrap/authentication.ts";
import { FlowControlKeeper } from "./registry/bootstrap/flowcontrol.ts";
import { KubernetesService } from "./registry/bootstrap/kubernetes-service.ts";
import {
	ensureNamespaces,
	ensurePriorityClasses,
	ensureServiceCidr,
	reconcilePolicy,
} from "./registry/bootstrap/system.ts";
import { ensureTokenTracking, recordTokenUse } from "./registry/bootstrap/token-tracking.ts";
import type { Services } from "./registry/context.ts";
import { DefinitionController } from "./registry/definitions/controller.ts";
import { serveDefinitions } from "./registry/definitions/serving.ts";
import { dynamicServices } from "./registry/dynamic-admission.ts";
import { cachedResources, customResource } from "./registry/facts.ts";
import { flowCaches, flowSources } from "./registry/flow-sources.ts";
import { kubeletClient } from "./registry/kubelet-client.ts";
import { nodeLookups, objectLookups, rbacSource, serviceEndpoint } from "./registry/lookups.ts";
import { namespaceLimits } from "./registry/namespace-limits.ts";
import { RangeRepair } from "./registry/repair.ts";
import { router } from "./registry/router.ts";
import { certificateStrategy } from "./registry/strategies/certificates.ts";
import { deviceStrategies } from "./registry/strategies/devices.ts";
import { apiServiceStrategy } from "./registry/strategies/extensions.ts";
import { strategyTable } from "./registry/strategies/index.ts";
import { type ServiceRanges, serviceStrategy } from "./registry/strategies/services.ts";
import { persistentVolumeStrategy } from "./registry/strategies/volumes.ts";
import { webhookCaller, webhookClient } from "./registry/webhook-client.ts";
import { Catalog } from "./scheme/catalog.ts";
import { allResources } from "./scheme/resources.ts";
import { Compactor } from "./storage/compaction.ts";
import { followEncryption } from "./storage/encryption/reload.ts";
import { Forms, readerOf } from "./storage/forms.ts";
import { LeaseManager } from "./storage/leases.ts";
import { ObjectStorage } from "./storage/objects.ts";

export interface Apiserver {
	readonly url: string;
	readonly port: number;
	/** Resolves once the start-up hooks are done: the cluster has its namespaces and roles. */
	readonly started: Promise<void>;
	/** Stops being ready, lets requests end, ends watches, then the socket. The store's client stays open. */
	close(): Promise<void>;
}

/** How long requests may still run at the end. */
const drainMs = 10_000;
const hookRetryMs = { first: 100, most: 5000 } as const;

interface Ground {
	readonly options: ApiserverOptions;
	readonly clock: Clock;
	readonly log: Logger;
	readonly cacher: Cacher;
	readonly storage: ObjectStorage;
}

function tokenParts(ground: Ground, services: () => Services) {
	const { options, clock, cacher } = ground;
	const random = options.random ?? systemRandom;
	const issuers = options.serviceAccountIssuers ?? [defaults.serviceAccountIssuer];
	const audiences = options.apiAudiences ?? issuers;
	const lookups = objectLookups(cacher);
	const signing =
		options.serviceAccountSigningKey === undefined
			? undefined
			: readSigningKey(options.serviceAccountSigningKey.pem, options.serviceAccountSigningKey.name);
	const keys = (options.serviceAccountKeys ?? []).flatMap(({ pem, name }) => readVerifyingKeys(pem, name));
	if (signing !== undefined && !keys.some((key) => key.id === signing.id)) keys.push(verifyingKeyOf(signing));
	const authenticators: TokenAuthenticator[] = [];
	if (options.tokenFile !== undefined) {
		const users = parseTokenFile(options.tokenFile.text, options.tokenFile.name);
		authenticators.push(forApiOnly(audiences, tokenFileAuthenticator(users)));
	}
	if (options.bootstrapTokens === true) {
		authenticators.push(forApiOnly(audiences, bootstrapTokenAuthenticator(lookups, clock)));
	}
	if (keys.length > 0) {
		const onUse = (namespace: string, name: string, day: string) => recordTokenUse(services(), namespace, name, day);
		authenticators.push(
			new ServiceAccountAuthenticator({ issuers, keys, lookups, clock }),
			new SecretTokenAuthenticator({ keys, apiAudiences: audiences, lookups, clock, onUse }),
		);
	}
	const issuer =
		signing === undefined
			? undefined
			: new TokenIssuer({
					issuer: issuers[0] as string,
					key: signing,
					apiAudiences: audiences,
					extendExpiration: true,
					maxExpirationSeconds: options.serviceAccountMaxTokenExpirationSeconds ?? 0,
					lookups,
					clock,
					random,
				});
	return { tokens: unionTokenAuthenticator(authenticators), issuer, issuers, audiences, keys };
}

function serviceRanges(ground: Ground, services: () => Services): ServiceRanges {
	const { options, storage } = ground;
	const random = options.random ?? systemRandom;
	const root = `${options.etcdPrefix ?? defaults.etcdPrefix}/`;
	const ranges = parseServiceRanges(options.serviceClusterIpRange ?? defaults.serviceClusterIpRange);
	const ports = parsePortRange(options.serviceNodePortRange ?? defaults.serviceNodePortRange);
	const size = ports.last - ports.first + 1;
	const allocator = new RangeAllocator({
		storage,
		random,
		key: `${root}ranges/servicenodeports`,
		range: `${ports.first}-${ports.last}`,
		size,
		named: namedShare(size, 32, 128),
	});
	return { addresses: new ServiceAddresses(ranges, services), nodePorts: { ...ports, allocator } };
}

/** By where objects are stored; events belong to the core group, which is named first, whatever shows them too. */
const byPrefix = new Map(
	allResources
		.filter((resource) => resource.storagePrefix !== "")
		.map(({ storagePrefix, group, resource }) => [storagePrefix, { group, resource }] as const)
		.toReversed(),
);

/**
 * The resource whose objects lie at a key below the root (`services/specs/default/web`). Custom ones lie below their group; what
 * is no resource's is named by its first step.
 */
function storedResource(key: string): { readonly group: string; readonly resource: string } {
	const [first = "", second = ""] = key.split("/", 2);
	const found = byPrefix.get(first) ?? byPrefix.get(`${first}/${second}`);
	if (found !== undefined) return found;
	return first.includes(".") ? { group: first, resource: second } : { group: "", resource: first };
}

function makeMetrics(catalog: Catalog, cacher: Cacher, flowControl: FlowControl, sending: () => SendFigures): Metrics {
	const metrics = new Metrics({
		catalog,
		sending,
		inflight: () => flowControl.current,
		*watchers() {
			for (const { group, version, kind, storagePrefix, resource } of catalog
				.versions()
				.flatMap((gv) => gv.resources)) {
				// A view's watches are counted with the objects it shows.
				if (storagePrefix === "" || (group === "events.k8s.io" && resource === "events")) continue;
				yield { group, version, kind, count: cacher.resource(storagePrefix).watcherCount };
			}
		},
		*objects() {
			for (const [prefix, cache] of cacher.resources()) {
				const { group, resource } = storedResource(prefix);
				yield { group, resource, count: cache.size };
			}
		},
		historyBytes: () => [...cacher.resources()].reduce((sum, [, cache]) => sum + cache.historyBytes, 0),
	});
	flowControl.register(metrics.registry);
	return metrics;
}

/** Runs a hook until it succeeds or the server stops. */
async function persist(name: string, hook: () => Promise<void>, ground: Ground, stopped: () => boolean): Promise<void> {
	let delay: number = hookRetryMs.first;
	for (let tries = 1; !stopped(); tries++, delay = Math.min(hookRetryMs.most, delay * 2)) {
		try {
			await hook();
			return;
		} catch (error) {
			if (stopped()) return;
			// Replicas that start together lose races to each other: once is nothing to worry about.
			const level = tries === 1 ? "debug" : "warn";
			ground.log[level]("start-up hook failed, trying again", { hook: name, error, delayMs: delay });
			await sleep(ground.clock, delay);
		}
	}
}

/**
 * Starts a replica; resolves when it listens. Rejects for options that make no sense, or an address that is taken. A
 * simulation brings requests itself, in place of `open`.
 */
export async function startApiserver(options: ApiserverOptions, open: Listen = listen): Promise<Apiserver> {
	const clock = options.clock ?? systemClock;
	const random = options.random ?? systemRandom;
	const log = options.log ?? createLogger();
	const root = `${options.etcdPrefix ?? defaults.etcdPrefix}/`;
	const catalog = new Catalog();
	const forms = new Forms({
		root,
		mediaType: options.storageMediaType,
		encryption: options.encryptionProviderConfig,
		random,
		clock,
	});
	const { encryptionProviderConfig: encryption, latestEncryptionProviderConfig: latest } = options;
	const mayAskPlugins = forms.hasPlugins || latest !== undefined;
	const cacher = new Cacher({
		store: options.store,
		root,
		read: readerOf(forms),
		prepare: mayAskPlugins ? (kvs) => forms.prepare(kvs) : undefined,
		resources: cachedResources(),
		custom: (storagePrefix) => customResource(catalog, storagePrefix),
		clock,
		log,
		limits: { ...defaultHistoryLimits, ...options.watchHistory },
	});
	const flowControl = new FlowControl({
		clock,
		seats:
			(options.maxRequestsInflight ?? defaults.maxRequestsInflight) +
			(options.maxMutatingRequestsInflight ?? defaults.maxMutatingRequestsInflight),
		...flowSources(catalog, cacher),
	});
	for (const cache of flowCaches(cacher)) cache.listen(() => flowControl.changed());
	// Requests may come while the port is still being opened.
	let sending = (): SendFigures => ({ most: 0, bytes: 0, ended: 0 });
	const metrics = makeMetrics(catalog, cacher, flowControl, () => sending());
	const admissionMetrics = new AdmissionMetrics(metrics.registry);
	const storage = new ObjectStorage(
		options.store,
		() => clock.monotonic(),
		(operation, key, seconds, failed) =>
			metrics.store({ operation, ...storedResource(key.slice(root.length)), failed }, seconds),
		forms,
	);
	const ground: Ground = { options, clock, log, cacher, storage };
	const token = tokenParts(ground, () => services);
	const rbac = new RbacEvaluator(rbacSource(cacher));
	const modes = options.authorizationModes ?? defaults.authorizationModes;
	for (const choice of insecureChoices(options, modes)) log.warn(choice);
	const authorizer: Authorizer = authorizerForModes(modes, {
		node: new NodeAuthorizer(nodeLookups(cacher), nodeRules()),
		rbac,
	});
	const ranges = serviceRanges(ground, () => services);
	const kubelets = kubeletClient(options.kubeletTls ?? {});
	const findEndpoint = (namespace: string, name: string, port: number) =>
		serviceEndpoint(cacher, namespace, name, port);
	const callWebhook = webhookCaller(findEndpoint);
	const dynamic = dynamicServices(
		{ catalog, cacher, authorizer, clock, metrics: admissionMetrics, warn: (text, about) => log.warn(text, about) },
		callWebhook,
	);
	const services: Services = {
		catalog,
		cacher,
		storage,
		leases: new LeaseManager(options.store, () => clock.monotonic()),
		clock,
		steps: new Steps(clock),
		random,
		log,
		admission: {
			metrics: admissionMetrics,
			plugins: [
				// Before quotas are charged for what these refuse.
				deviceAuthorization(authorizer),
				policyAuthorization(dynamic),
				...admissionChain({
					clock,
					random,
					authorizer,
					configurations: options.admissionConfigurations ?? new Map(),
					dynamic: dynamicAdmission(dynamic),
					audit: ({ resource, namespace, name, object, user }, text) =>
						log.info(text, {
							resource: resource.resource,
							namespace,
							name: name || object?.metadata.name,
							user: user.username,
						}),
					enable: options.enableAdmissionPlugins ?? [],
					disable: options.disableAdmissionPlugins ?? [],
					tolerationSeconds: {
						notReady: options.defaultNotReadyTolerationSeconds ?? defaults.tolerationSeconds,
						unreachable: options.defaultUnreachableTolerationSeconds ?? defaults.tolerationSeconds,
					},
				}),
				...(modes.includes("RBAC") ? [rbacEscalation(rbac, authorizer)] : []),
			],
			lookups: { ...objectLookups(cacher), ...namespaceLimits({ cacher, storage, clock, root }) },
		},
		authorizer,
		tokens: token.tokens,
		apiAudiences: token.audiences,
		tokenIssuer: token.issuer,
		kubelets,
		strategyOf: strategyTable({
			services: serviceStrategy(ranges),
			"certificates.k8s.io/certificatesigningrequests": certificateStrategy(clock),
			"apiregistration.k8s.io/apiservices": apiServiceStrategy(clock),
			...deviceStrategies(clock),
			persistentvolumes: persistentVolumeStrategy(clock),
		}),
		root,
		eventTtlSeconds: options.eventTtlSeconds ?? defaults.eventTtlSeconds,
		minRequestTimeoutSeconds: options.minRequestTimeoutSeconds ?? defaults.minRequestTimeoutSeconds,
		allowPrivileged: options.allowPrivileged ?? defaults.allowPrivileged,
		allowLoopbackEndpoints: options.allowLoopbackEndpoints ?? false,
	};
	serveDefinitions(services, webhookClient(findEndpoint));
	const lifecycle: Lifecycle = { stopping: false, hooks: new Map() };
	const aggregation = {
		cacher,
		remotes: new Remotes(cacher),
		client: new ExtensionClient(options.proxyTls ?? {}),
		onUnavailable: (name: string, reason: string) => metrics.unavailable(name, reason),
	};
	const handle = router(
		services,
		aggregation,
		pathHandlers({
			catalog,
			checks: healthChecks({ store: options.store, cacher, lifecycle, clock, kms: mayAskPlugins ? forms : undefined }),
			metrics,
			flowControl,
			log,
			issuer: token.issuers[0] as string,
			keys: token.keys,
		}),
	);
	await forms.start();
	const reload = encryption && latest && followEncryption(forms, encryption, latest, { clock, log });
	const handler = filterChain({
		authenticator: requestAuthenticator({
			authenticators: [
				...(options.requestHeader === undefined ? [] : [frontProxyAuthenticator(options.requestHeader)]),
				certificateAuthenticator,
				bearerAuthenticator(token.tokens, token.audiences),
			],
			anonymous: allowsAnonymous(options, modes),
		}),
		namesUser: userHeaders(options.requestHeader),
		authorizer,
		flowControl,
		metrics: () => metrics,
		clock,
		log,
		requestTimeoutMs: options.requestTimeoutMs ?? defaults.requestTimeoutMs,
		handle,
	});
	const listening = await openPort(options, handler, log, open);
	sending = listening.sending;
	return new Replica(ground, services, ranges, lifecycle, listening, {
		kubelets,
		flowControl,
		aggregation,
		encryption: {
			close() {
				reload?.cancel();
				forms.close();
			},
		},
	}).start();
}

interface Closing {
	readonly kubelets: { close(): void };
	readonly flowControl: { close(): void };
	readonly encryption: { close(): void };
	readonly aggregation: Omit<Aggregation, "services">;
}

class Replica implements Apiserver {
	readonly url: string;
	readonly port: number;
	started: Promise<void> = Promise.resolve();
	readonly #ground: Ground;
	readonly #services: Services;
	readonly #lifecycle: Lifecycle;
	readonly #listening: Listening;
	readonly #closing: Closing;
	readonly #flowControl: FlowControlKeeper;
	readonly #apiServices: ApiServiceController;
	readonly #compactor: Compactor;
	readonly #master: KubernetesService;
	readonly #repair: RangeRepair;
	readonly #addresses: ServiceAddresses;
	readonly #definitions: DefinitionController;
	#closed: Promise<void> | undefined;

	constructor(
		ground: Ground,
		services: Services,
		ranges: ServiceRanges,
		lifecycle: Lifecycle,
		listening: Listening,
		closing: Closing,
	) {
		const { options, clock, log, cacher } = ground;
		this.#ground = ground;
		this.#services = services;
		this.#lifecycle = lifecycle;
		this.#listening = listening;
		this.#closing = closing;
		this.#flowControl = new FlowControlKeeper(services);
		this.#apiServices = new ApiServiceController({ services, ...closing.aggregation });
		this.port = listening.port;
		const address = options.advertiseAddress ?? options.bindAddress;
		this.url = `https://${address.includes(":") ? `[${address}]` : address}:${listening.port}`;
		this.#compactor = new Compactor({
			store: options.store,
			clock,
			log,
			intervalMs: options.compactionIntervalMs ?? defaults.compactionIntervalMs,
			onCompacted: (revision) => cacher.compacted(revision),
		});
		this.#master = new KubernetesService({
			// It says where it is reached, wherever that is.
			services: { ...services, allowLoopbackEndpoints: true },
			store: options.store,
			clock,
			address,
			port: listening.port,
			addresses: ranges.addresses,
		});
		this.#repair = new RangeRepair(services, ranges);
		this.#addresses = ranges.addresses;
		this.#definitions = new DefinitionController(services);
	}

	start(): this {
		const { cacher, log, options } = this.#ground;
		cacher.start();
		this.#compactor.start();
		const modes = options.authorizationModes ?? defaults.authorizationModes;
		// The first requests of a new cluster need its namespaces, and so do many of the other hooks, which try again where that failed.
		const { promise: tried, resolve } = Promise.withResolvers<void>();
		const namespaces = this.#hook("start-system-namespaces-controller", () =>
			ensureNamespaces(this.#services).finally(resolve),
		);
		const hook = (name: string, run: () => Promise<void>) => this.#hook(name, () => tried.then(run));
		const serviceRange = hook("start-kubernetes-service-cidr-controller", () =>
			ensureServiceCidr(
				this.#services,
				this.#addresses.ranges.map(({ text }) => text),
			),
		);
		const hooks = [
			namespaces,
			...(modes.includes("RBAC") ? [hook("rbac/bootstrap-roles", () => reconcilePolicy(this.#services))] : []),
			hook("priority-and-fairness-config-producer", () => this.#flowControl.start()),
			hook("scheduling/bootstrap-system-priority-classes", () => ensurePriorityClasses(this.#services)),
			serviceRange,
			hook("start-cluster-authentication-info-controller", async () => {
				const { clientCa, requestHeader } = options;
				await publishTrustedClients(this.#services, { clientCa, requestHeader });
			}),
			hook("start-legacy-token-tracking-controller", () => ensureTokenTracking(this.#services)),
			hook("apiservice-registration-controller", () => this.#apiServices.start()),
			hook("start-service-ip-repair-controllers", () => this.#repair.start()),
			hook("start-apiextensions-controllers", () => this.#definitions.start()),
			hook("bootstrap-controller", async () => {
				await serviceRange;
				await this.#master.start();
			}),
		];
		this.started = Promise.all(hooks).then(() => log.info("apiserver has started", { url: this.url }));
		return this;
	}

	close(): Promise<void> {
		this.#closed ??= this.#close();
		return this.#closed;
	}

	#hook(name: string, run: () => Promise<void>): Promise<void> {
		const { hooks } = this.#lifecycle;
		hooks.set(name, false);
		return persist(
			name,
			async () => {
				await this.#ground.cacher.whenReady();
				if (this.#lifecycle.stopping) return;
				await run();
				hooks.set(name, true);
			},
			this.#ground,
			() => this.#lifecycle.stopping,
		);
	}

	async #close(): Promise<void> {
		const { clock, options, cacher } = this.#ground;
		this.#lifecycle.stopping = true;
		await this.#master.stop();
		if ((options.shutdownDelayMs ?? 0) > 0) await sleep(clock, options.shutdownDelayMs ?? 0);
		this.#compactor.stop();
		this.#repair.stop();
		this.#flowControl.stop();
		this.#definitions.stop();
		this.#apiServices.stop();
		const closed = this.#listening.close();
		cacher.stop();
		this.#listening.drain();
		const timer = clock.after(drainMs, () => this.#listening.destroy(), { keepAlive: true });
		await closed;
		timer.cancel();
		this.#listening.destroy();
		this.#closing.kubelets.close();
		this.#closing.encryption.close();
		this.#closing.flowControl.close();
		this.#closing.aggregation.client.close();
	}
}
