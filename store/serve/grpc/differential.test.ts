/** The same random requests to a member of ours and to a real etcd, whose answers must be the same. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { seededRandom } from "../../../kit/random.ts";
import { skip } from "../../../test/skip.ts";
import { TestCluster } from "../../testing.ts";
import { TestClient } from "./testing/client.ts";
import { RandomAuth, users } from "./testing/random-auth.ts";
import { RandomConversations } from "./testing/random-conversations.ts";
import { type RandomRequest, RandomRequests } from "./testing/random-requests.ts";
import { RealEtcd } from "./testing/real-etcd.ts";

const requests = Number(process.env["BARQUE_REQUESTS"] ?? 1500);

const requestsPerConversation = 20;

type Answer = Awaited<ReturnType<TestClient["ask"]>>;

interface AuthRange {
	readonly key: Buffer;
	readonly rangeEnd: Buffer;
}

/** Both grant a lease, and tell what is left of it, within this time, s. */
const apart = 5;

/** The answer with the other's seconds left of a lease, where they are about as many. */
function withTimeOf(other: Answer | undefined, mine: Answer | undefined): Answer | undefined {
	type Left = { readonly TTL: number; readonly grantedTTL?: number } | undefined;
	const [theirs, ours] = [other?.answer as Left, mine?.answer as Left];
	if (theirs?.grantedTTL === undefined || ours === undefined || Math.abs(theirs.TTL - ours.TTL) > apart) return mine;
	return { ...mine!, answer: { ...ours, TTL: theirs.TTL } as unknown as Answer["answer"] };
}

/** Without what is another etcd's own: ids, terms. 3.7 tells no lease where it tells keys alone. */
function comparable(value: unknown, keysOnly = false): unknown {
	return JSON.parse(
		JSON.stringify(value, (name, one) => {
			if (name === "clusterId" || name === "memberId" || name === "raftTerm") return 0;
			if (one?.type === "Buffer") return Buffer.from(one.data).toString("latin1");
			if (name === "lease" && keysOnly) return 0;
			// A lease's keys come in no order, and leases in that of their ends.
			if ((name === "keys" || name === "leases") && Array.isArray(one)) return one.map(text).sort();
			return typeof one === "bigint" ? String(one) : one;
		}),
	);
}

const text = (value: unknown): string => JSON.stringify(comparable(value));

const difference = (where: string, asked: unknown, ours: unknown, theirs: unknown) =>
	`${where} ${text(asked)}\n ours   ${text(ours)}\n theirs ${text(theirs)}`;

/** Whether a range in the message ends before it begins. */
function endsEarly(message: unknown): boolean {
	if (typeof message !== "object" || message === null || Buffer.isBuffer(message)) return false;
	const { key, rangeEnd } = message as { readonly key?: Buffer; readonly rangeEnd?: Buffer };
	const early = key !== undefined && rangeEnd !== undefined && rangeEnd.length > 0 && Buffer.compare(key, rangeEnd) > 0;
	return (early && !rangeEnd.equals(Buffer.alloc(1))) || Object.values(message).some(endsEarly);
}

describe("store/serve/grpc against a real etcd", function () {
	this.timeout(180_000 + requests * 20);
	let etcd: RealEtcd | undefined;
	let cluster: TestCluster;
	let clients: readonly TestClient[] = [];

	before(async function () {
		etcd = await RealEtcd.start();
		if (etcd === undefined) skip(this, "no etcd in the path");
		cluster = await TestCluster.start({ size: 1, server: { bcryptCost: 4 } });
		await cluster.leader();
		clients = [new TestClient(cluster.endpoints[0]!), new TestClient(etcd.url)];
	});

	after(async () => {
		for (const client of clients) await client.close();
		await cluster?.stop();
		await etcd?.stop();
	});

	const ask = (client: TestClient, { method, request, message, answer }: RandomRequest, token?: string) =>
		client.ask(method, request, message as never, answer, token === undefined ? {} : { token });

	/** Differences that docs/etcd-differences.md explains, numbered as there. */
	const explained = (request: RandomRequest, ours: Answer, theirs: Answer): boolean => {
		const old = etcd?.version.startsWith("3.4.") === true;
		if (request.method === "Maintenance/HashKV") return old;
		// 15: rights to a range that ends before it begins.
		if (theirs.code === 7 && ours.code !== 7 && endsEarly(request.message)) return true;
		if (request.method !== "KV/Txn") return false;
		// 1: which of several faults is told, and 2: a range to the end of all keys overlaps what it holds.
		return (ours.code !== 0 && theirs.code !== 0) || ours.message.includes("duplicate key");
	};

	/** Asks both `requests` times, and fails with what they answer otherwise. `next`: the request, and the token for each of both. */
	const compare = async (
		made: RandomRequests,
		next: () => Promise<readonly [RandomRequest, ...(string | undefined)[]]>,
		conversations?: RandomConversations,
	): Promise<void> => {
		const differences: string[] = [];
		for (let i = 0; i < requests && differences.length < 10; i++) {
			if (conversations !== undefined && i % requestsPerConversation === 0) {
				const { about, hold } = conversations.next();
				const keysOnly = text(about).includes('"keysOnly":true');
				const [ours, theirs] = (await Promise.all(clients.map(hold))).map((told) => comparable(told, keysOnly));
				if (!isDeepStrictEqual(ours, theirs)) differences.push(difference(`step ${i}:`, about, ours, theirs));
			}
			const [request, ...tokens] = await next();
			// 15: etcd refuses all of what we do.
			if (tokens.length > 0 && request.method === "KV/Txn" && endsEarly(request.message)) continue;
			const [asked, theirs] = await Promise.all(clients.map((client, n) => ask(client, request, tokens[n])));
			const ours = withTimeOf(theirs, asked);
			const header = (theirs!.answer as { header?: { revision: number } } | undefined)?.header;
			if (header !== undefined) made.revision = Math.max(made.revision, header.revision);
			const keysOnly = text(request.message).includes('"keysOnly":true');
			const isSame = isDeepStrictEqual(comparable(ours, keysOnly), comparable(theirs, keysOnly));
			if (isSame || explained(request, ours!, theirs!)) continue;
			differences.push(difference(`step ${i}: ${request.method}`, request.message, ours, theirs));
		}
		assert.equal(differences.length, 0, `\n${differences.join("\n")}`);
	};

	const seeded = () => {
		const seed = Number(process.env["BARQUE_SEED"] ?? Math.floor(Math.random() * 2 ** 31));
		console.log(`    BARQUE_SEED=${seed} BARQUE_REQUESTS=${requests} etcd ${etcd?.version}`);
		return seededRandom(seed);
	};

	it("answers, codes and texts are the same", async () => {
		const made = new RandomRequests(seeded());
		await compare(made, async () => [made.next()]);
	});

	// Rights are those of 3.7; what older versions let pass, and what 3.7 answers to each user, is in auth-verdicts.json. 3.4 hashes otherwise (6).
	if (process.env["BARQUE_ETCD"] === undefined) return;

	it("and those of streams, members, alarms, locks and elections", async () => {
		// It has not all of them.
		if (etcd?.version.startsWith("3.4.")) return;
		const random = seeded();
		const made = new RandomRequests(random);
		await compare(made, async () => [made.next()], new RandomConversations(random, made));
	});

	it("hashes are the same where little lives and much is compacted", async () => {
		// 3.4 hashes otherwise (6).
		if (etcd?.version.startsWith("3.4.")) return;
		const random = seeded();
		const made = new RandomRequests(random);
		await compare(made, async () => [made.nextAroundCompaction()]);
	});

	it("users with some rights, which change all the time, may do the same", async () => {
		const random = seeded();
		const made = new RandomRequests(random);
		const auth = new RandomAuth(random);
		const change = async (method: string, message: object) => {
			const [request, answer] = [`${method}Request`, `${method}Response`] as RandomRequest["request"][];
			const path = `Auth/${method.replace(/^Auth(?=User|Role)/, "")}`;
			for (const client of clients) await client.ask(path, request!, message as never, answer!);
		};
		for (const name of ["root", ...users]) await change("AuthUserAdd", { name, password: name });
		await change("AuthUserGrantRole", { user: "root", role: "root" });
		await change("AuthEnable", {});
		const login = (name: string) =>
			Promise.all(
				clients.map(async (client) => {
					const password = { name, password: name };
					const { answer } = await client.ask(
						"Auth/Authenticate",
						"AuthenticateRequest",
						password,
						"AuthenticateResponse",
					);
					return answer?.token;
				}),
			);
		// 19: etcd grants a range a second time where the role has another one from its key.
		const isGrantedTwice = async ({ method, message }: RandomRequest): Promise<boolean> => {
			if (method !== "Auth/RoleGrantPermission") return false;
			const { name: role, perm } = message as { readonly name: string; readonly perm: AuthRange };
			const [token] = await login("root");
			const get = { method: "Auth/RoleGet", request: "AuthRoleGetRequest", answer: "AuthRoleGetResponse" } as const;
			const { answer } = await ask(clients[0]!, { ...get, message: { role } }, token);
			const granted = (answer as { readonly perm: readonly AuthRange[] } | undefined)?.perm ?? [];
			const fromKey = granted.filter(({ key }) => key.equals(perm.key));
			return fromKey.findIndex(({ rangeEnd }) => rangeEnd.equals(perm.rangeEnd)) > 0;
		};
		const nextOfAuth = async (): Promise<RandomRequest> => {
			const request = auth.next();
			return (await isGrantedTwice(request)) ? nextOfAuth() : request;
		};
		const tokens = new Map<string, readonly (string | undefined)[]>();
		await compare(made, async () => {
			const who = auth.user();
			// Now and then with a token that may be void.
			if (who !== "nobody" && (!tokens.has(who) || random.int(8) === 0)) tokens.set(who, await login(who));
			const request = random.int(4) === 0 ? await nextOfAuth() : made.next();
			return [request, ...(tokens.get(who) ?? [])];
		});
	});
});
