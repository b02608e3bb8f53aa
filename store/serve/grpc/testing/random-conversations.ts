/**
 * Random uses of the RPCs that one request and its answer do not show: streams, members, alarms, locks and elections. Each is chosen from a
 * seed and then held with one store after the other; what it gives is to be the same for both.
 */
import type { Random } from "../../../../kit/random.ts";
import { decode, encode } from "../../../etcd/codec.ts";
import type { Input, Message, MessageName } from "../../../etcd/schema.ts";
import { framed, type TestClient } from "./client.ts";
import type { RandomRequest, RandomRequests } from "./random-requests.ts";

export interface Conversation {
	/** What is asked, for whoever reads of a difference. */
	readonly about: unknown;
	hold(client: TestClient): Promise<unknown>;
}

/** The call ends with the request. */
async function all<Q extends MessageName, A extends MessageName>(
	client: TestClient,
	path: string,
	request: Q,
	message: Input<Q>,
	answer: A,
) {
	const { code, message: text, messages } = await client.raw(path, framed(encode(request, message)));
	return { code, text, answers: messages.map((bytes) => decode(answer, bytes)) };
}

/** Of an RPC whose messages are named after it. */
const one = (client: TestClient, service: string, method: string, message: object) =>
	all(client, `/${service}/${method}`, `${method}Request` as MessageName, message, `${method}Response` as MessageName);

const asked = (client: TestClient, { method, request, message, answer }: RandomRequest) =>
	client.ask(method, request, message as never, answer);

const marker = Buffer.from("marker");
const markerWatch = 1000;
const names = ["x", "y/z", ""].map((name) => Buffer.from(name));

/** A stream of watches, and all that it has told, by watch. */
class Watches {
	readonly told: Record<number, unknown[]> = {};
	readonly #client: TestClient;
	readonly #call: ReturnType<TestClient["call"]>;

	constructor(client: TestClient) {
		this.#client = client;
		this.#call = client.call("/etcdserverpb.Watch/Watch");
	}

	/** Resolves once it is answered. */
	async create(createRequest: Input<"WatchCreateRequest">): Promise<void> {
		this.#call.send("WatchRequest", { createRequest });
		await this.#until(({ created }) => created);
	}

	cancel(watchId: number): void {
		this.#call.send("WatchRequest", { cancelRequest: { watchId } });
	}

	/** Until a watch that is made now has caught up, and then has seen a change: etcd has told all before it by then. */
	async settle(watchId: number): Promise<void> {
		const put = async () => (await this.#client.ask("KV/Put", "PutRequest", { key: marker }, "PutResponse")).answer!;
		const seen = (answer: Message<"WatchResponse">) => answer.watchId === watchId && answer.events.length > 0;
		await this.create({ key: marker, watchId, startRevision: (await put()).header!.revision });
		await this.#until(seen);
		await put();
		await this.#until(seen);
	}

	close(): void {
		this.#call.stream.destroy();
	}

	async #until(isLast: (answer: Message<"WatchResponse">) => boolean): Promise<void> {
		for (let isOver = false; !isOver; ) {
			const answer = await this.#call.next("WatchResponse");
			const { watchId, created, canceled, compactRevision, cancelReason, events } = answer;
			const told = (this.told[watchId] ??= []);
			if (created || canceled) told.push({ created, canceled, compactRevision, cancelReason });
			// How events are put into answers differs (docs/etcd-differences.md, 8).
			for (const event of events) if (!event.kv?.key.equals(marker)) told.push(event);
			isOver = isLast(answer);
		}
	}
}

export class RandomConversations {
	readonly #random: Random;
	readonly #requests: RandomRequests;
	/** In peer URLs: etcd makes ids of them and the second, and refuses one that was removed. */
	#ports = 0;

	constructor(random: Random, requests: RandomRequests) {
		this.#random = random;
		this.#requests = requests;
	}

	next(): Conversation {
		return this.#one([
			() => this.#watches(),
			() => this.#rangeStream(),
			() => this.#rangeStream(),
			() => this.#keepAlive(),
			() => this.#members(),
			() => this.#alarms(),
			() => this.#maintenance(),
			() => this.#lock(),
			() => this.#election(),
		])();
	}

	#one<T>(list: readonly T[]): T {
		return list[this.#random.int(list.length)]!;
	}

	#some<T>(most: number, make: () => T): T[] {
		return Array.from({ length: 1 + this.#random.int(most) }, make);
	}

	/** Most of them exist now and then. */
	#lease(): bigint {
		return BigInt(1 + this.#random.int(5));
	}

	#watches(): Conversation {
		const creates = this.#some(5, () => this.#requests.watch());
		const cancels = this.#some(3, () => this.#random.int(6));
		const [before, after] = [0, 1].map(() => this.#some(5, () => this.#requests.write()));
		return {
			about: { creates, before, cancels, after },
			async hold(client) {
				const watches = new Watches(client);
				for (const create of creates) await watches.create(create);
				for (const write of before!) await asked(client, write);
				await watches.settle(markerWatch);
				for (const id of cancels) watches.cancel(id);
				// Its answer comes behind theirs.
				await watches.create({ key: marker, watchId: markerWatch });
				for (const write of after!) await asked(client, write);
				await watches.settle(markerWatch + 1);
				watches.close();
				return watches.told;
			},
		};
	}

	#rangeStream(): Conversation {
		const range = this.#requests.range();
		return {
			about: { rangeStream: range },
			async hold(client) {
				const path = "/etcdserverpb.KV/RangeStream";
				const { answers, ...status } = await all(client, path, "RangeRequest", range, "RangeStreamResponse");
				// Where it is cut into messages is each store's own.
				const parts = answers.map(({ rangeResponse }) => rangeResponse!);
				return { ...status, ...parts.at(-1), kvs: parts.flatMap(({ kvs }) => kvs) };
			},
		};
	}

	#keepAlive(): Conversation {
		const leases = this.#some(3, () => this.#lease() - 1n);
		return {
			about: { keepAlive: leases },
			async hold(client) {
				const sent = Buffer.concat(leases.map((ID) => framed(encode("LeaseKeepAliveRequest", { ID }))));
				const { code, messages } = await client.raw("/etcdserverpb.Lease/LeaseKeepAlive", sent);
				return { code, answers: messages.map((bytes) => decode("LeaseKeepAliveResponse", bytes)) };
			},
		};
	}

	#peerUrls(): string[] {
		return this.#some(2, () => `http://127.0.0.1:${1 + (this.#ports++ % 1000)}`);
	}

	/** Not for updates, of which etcd ends (docs/etcd-differences.md, 17). */
	#badUrls(): string[] {
		return this.#one([
			[],
			[""],
			["127.0.0.1:1"],
			["ftp://127.0.0.1:1"],
			["http://127.0.0.1"],
			["http://127.0.0.1:1/path"],
		]);
	}

	/** Of learners only: a voter that never starts would cost both their quorum. */
	#members(): Conversation {
		const steps = this.#some(5, () => {
			const whom = this.#one(["learner", "learner", "nobody"] as const);
			return this.#one([
				() => ({ method: "MemberAdd", whom, message: { peerURLs: this.#peerUrls(), isLearner: true } }),
				() => ({ method: "MemberAdd", whom, message: { peerURLs: this.#peerUrls(), isLearner: true } }),
				() => ({ method: "MemberAdd", whom, message: { peerURLs: this.#badUrls(), isLearner: whom === "learner" } }),
				() => ({ method: "MemberUpdate", whom, message: { peerURLs: this.#peerUrls() } }),
				() => ({ method: "MemberRemove", whom, message: {} }),
				() => ({ method: "MemberPromote", whom: this.#one([whom, "leader"] as const), message: {} }),
				() => ({ method: "MoveLeader", whom: this.#one([whom, "leader"] as const), message: {} }),
				() => ({ method: "MemberList", whom, message: { linearizable: whom === "learner" } }),
			])();
		});
		// One that was never heard of would hold up alarms and users (docs/etcd-differences.md, 11).
		steps.push({ method: "MemberRemove", whom: "learner", message: {} });
		return {
			about: steps,
			async hold(client) {
				const told = [];
				for (const { method, whom, message } of steps) {
					const { members } = (await client.ask("Cluster/MemberList", "MemberListRequest", {}, "MemberListResponse"))
						.answer!;
					const ID = members.find(({ isLearner }) => whom === (isLearner ? "learner" : "leader"))?.ID ?? 1234n;
					const service = method === "MoveLeader" ? "etcdserverpb.Maintenance" : "etcdserverpb.Cluster";
					const { answers, ...status } = await one(client, service, method, { ...message, ID, targetID: ID });
					// Ids, and all about the voter, are each cluster's own.
					const listed = (answers[0] as Partial<Message<"MemberListResponse">> | undefined)?.members ?? [];
					const learners = listed.filter(({ isLearner }) => isLearner).map((member) => ({ ...member, ID: 0 }));
					told.push({ ...status, count: listed.length, learners });
				}
				return told;
			},
		};
	}

	/** With requests while they are raised; none is left. */
	#alarms(): Conversation {
		const alarm = (action: string) => ({
			action,
			memberID: BigInt(1 + this.#random.int(2)),
			alarm: this.#one(["none", "nospace", "nospace", "corrupt"]),
		});
		const steps = this.#some(4, () => ({
			alarm: alarm(this.#one(["get", "activate", "activate", "deactivate"])),
			request: this.#requests.write(),
		}));
		return {
			about: steps,
			async hold(client) {
				const ask = async (message: object) => {
					const { answer, ...status } = await client.ask("Maintenance/Alarm", "AlarmRequest", message, "AlarmResponse");
					return { ...status, alarms: answer?.alarms.map(({ memberID, alarm }) => `${memberID} ${alarm}`).sort() };
				};
				const told = [];
				for (const { alarm, request } of steps) told.push(await ask(alarm), await asked(client, request));
				for (const { alarm } of steps) told.push(await ask({ ...alarm, action: "deactivate" }));
				return told;
			},
		};
	}

	/** What these tell is each store's own, but for whether they do. */
	#maintenance(): Conversation {
		const version = this.#one(["", "3", "x.y", "3.5", "3.7", "3.8.0", "4.0"]);
		const [service, method, message] = this.#one([
			["etcdserverpb.Maintenance", "Status", {}],
			["etcdserverpb.Maintenance", "Hash", {}],
			["etcdserverpb.Maintenance", "Defragment", {}],
			["etcdserverpb.Maintenance", "Snapshot", {}],
			["etcdserverpb.Maintenance", "Downgrade", { action: "validate", version: this.#one([version, "3.6", "3.6.1"]) }],
			// Not to 3.6 (docs/etcd-differences.md, 16).
			["etcdserverpb.Maintenance", "Downgrade", { action: this.#one(["enable", "cancel"]), version }],
			["etcdserverpb.Auth", "AuthStatus", {}],
			["etcdserverpb.Auth", "AuthEnable", {}],
			["etcdserverpb.Auth", "AuthDisable", {}],
		] as const);
		return {
			about: { method, message },
			async hold(client) {
				const { answers, ...status } = await one(client, service, method, message);
				return { ...status, isAnswered: answers.length > 0 };
			},
		};
	}

	/** Nobody else holds it, so nothing waits. */
	#lock(): Conversation {
		const request = { name: this.#one(names), lease: this.#lease() };
		const [again, other] = [this.#random.int(2) === 0, this.#one(names)];
		return {
			about: { lock: request, again, other },
			async hold(client) {
				const lock = () => all(client, "/v3lockpb.Lock/Lock", "LockRequest", request, "LockResponse");
				const unlock = (key: Buffer) => one(client, "v3lockpb.Lock", "Unlock", { key });
				const first = await lock();
				const key = first.answers[0]?.key ?? other;
				return [first, again && (await lock()), await unlock(other), await unlock(key)];
			},
		};
	}

	/** Nobody else stands, so nothing waits. */
	#election(): Conversation {
		const value = () => Buffer.from(`v${this.#random.int(3)}`);
		const campaign = { name: this.#one(names), lease: this.#lease(), value: value() };
		const steps = this.#some(4, () => ({
			method: this.#one(["Campaign", "Proclaim", "Proclaim", "Leader", "Observe", "Resign"]),
			value: value(),
			as: this.#one(["leader", "leader", "former", "nobody"]),
		}));
		return {
			about: { campaign, steps },
			async hold(client) {
				const service = "v3electionpb.Election";
				const told: unknown[] = [];
				let leader: Message<"LeaderKey"> | undefined;
				const ask = async (method: string, message: object) => {
					const outcome = await one(client, service, method, message);
					told.push(outcome);
					return outcome;
				};
				for (const { method, value, as } of [{ method: "Campaign", value: campaign.value, as: "leader" }, ...steps]) {
					const who =
						as === "nobody" || leader === undefined
							? undefined
							: { ...leader, rev: leader.rev - Number(as === "former") };
					if (method !== "Observe") {
						const { code, answers } = await ask(method, { ...campaign, value, leader: who });
						if (code === 0 && method === "Campaign") leader = (answers[0] as Message<"CampaignResponse">).leader;
						if (code === 0 && method === "Resign" && as === "leader") leader = undefined;
					} else if (leader !== undefined) {
						const call = client.call(`/${service}/Observe`);
						call.stream.end(framed(encode("LeaderRequest", campaign)));
						told.push(await call.next("LeaderResponse"));
						call.stream.destroy();
					}
				}
				await ask("Resign", { leader });
				return told;
			},
		};
	}
}
