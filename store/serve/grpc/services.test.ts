import assert from "node:assert/strict";
import { createAuthority } from "../../../kit/pki.ts";
import type { Message } from "../../etcd/schema.ts";
import { TestCluster } from "../../testing.ts";
import { TestClient } from "./testing/client.ts";

const b = (text: string) => Buffer.from(text);
const prefix = (text: string) => ({
	key: b(text),
	rangeEnd: b(`${text.slice(0, -1)}${String.fromCharCode(text.charCodeAt(text.length - 1) + 1)}`),
});

describe("store/serve/grpc: etcd's services", () => {
	let cluster: TestCluster;
	let client: TestClient;
	before(async () => {
		cluster = await TestCluster.start({ size: 1, server: { progressEveryMs: 300 } });
		await cluster.leader();
	});
	after(() => cluster.stop());
	beforeEach(() => {
		client = new TestClient(cluster.endpoints[0]!);
	});
	afterEach(() => client.close());

	const put = async (key: string, value: string, more: object = {}) => {
		const { code, message, answer } = await client.ask(
			"KV/Put",
			"PutRequest",
			{ key: b(key), value: b(value), ...more },
			"PutResponse",
		);
		assert.equal(code, 0, message);
		return answer!.header!.revision;
	};
	const failure = async <T extends { code: number; message: string }>(asked: Promise<T>) => {
		const { code, message } = await asked;
		return [code, message];
	};

	describe("KV", () => {
		it("answers as etcd 3.7 does: headers, revisions, leases, previous pairs", async () => {
			const first = await put("kv/a", "1");
			const { answer } = await client.ask(
				"KV/Put",
				"PutRequest",
				{ key: b("kv/a"), value: b("2"), prevKv: true },
				"PutResponse",
			);
			assert.deepEqual(answer!.prevKv, {
				key: b("kv/a"),
				value: b("1"),
				createRevision: first,
				modRevision: first,
				version: 1,
				lease: 0n,
			});
			const range = await client.ask("KV/Range", "RangeRequest", { key: b("kv/a") }, "RangeResponse");
			const kv = {
				key: b("kv/a"),
				value: b("2"),
				createRevision: first,
				modRevision: first + 1,
				version: 2,
				lease: 0n,
			};
			assert.deepEqual(range.answer!.kvs, [kv]);
			assert.deepEqual([range.answer!.count, range.answer!.more], [1, false]);
			const { member } = cluster.servers[0]!;
			assert.deepEqual(range.answer!.header, {
				clusterId: member.clusterId,
				memberId: member.memberId,
				revision: first + 1,
				raftTerm: member.term,
			});
			const gone = await client.ask(
				"KV/DeleteRange",
				"DeleteRangeRequest",
				{ key: b("kv/a"), prevKv: true },
				"DeleteRangeResponse",
			);
			assert.deepEqual([gone.answer!.deleted, gone.answer!.prevKvs], [1, [kv]]);
		});

		it("gives ranges of every length whole, over many pages, and as a stream", async () => {
			const value = b("v".repeat(1000));
			for (let i = 0; i < 3000; i += 100) {
				const success = Array.from({ length: 100 }, (_, n) => ({
					requestPut: { key: b(`long/${String(i + n).padStart(5, "0")}`), value },
				}));
				assert.equal((await client.ask("KV/Txn", "TxnRequest", { success }, "TxnResponse")).code, 0);
			}
			const { answer } = await client.ask("KV/Range", "RangeRequest", prefix("long/"), "RangeResponse");
			assert.equal(answer!.count, 3000);
			assert.deepEqual(
				answer!.kvs.map((kv) => kv.key.toString()),
				Array.from({ length: 3000 }, (_, i) => `long/${String(i).padStart(5, "0")}`),
			);
			assert.ok(answer!.kvs.every((kv) => kv.value.equals(value)));
			const call = client.call("/etcdserverpb.KV/RangeStream");
			call.send("RangeRequest", { ...prefix("long/"), limit: 2500 });
			const keys: string[] = [];
			let last: Message<"RangeResponse"> | undefined;
			while (last?.header === undefined) {
				last = (await call.next("RangeStreamResponse")).rangeResponse!;
				keys.push(...last.kvs.map((kv) => kv.key.toString()));
			}
			assert.deepEqual(
				[keys.length, keys[0], keys.at(-1), last.more, last.count],
				[2500, "long/00000", "long/02499", true, 3000],
			);
			assert.equal((await call.end()).code, 0);
			assert.deepEqual(
				await failure(
					client.ask("KV/RangeStream", "RangeRequest", { key: b("a"), sortOrder: "descend" }, "RangeStreamResponse"),
				),
				[12, "RangeStream does not support custom sort orders"],
			);
			assert.deepEqual(
				await failure(
					client.ask("KV/RangeStream", "RangeRequest", { key: b("a"), minModRevision: 1 }, "RangeStreamResponse"),
				),
				[12, "RangeStream does not support revision filters"],
			);
		});

		it("decides nested transactions with every target", async () => {
			const at = await put("txn/a", "x");
			const compare = [
				{ key: b("txn/a"), target: "version" as const, result: "equal" as const, version: 1 },
				{ key: b("txn/a"), target: "create" as const, result: "greater" as const, createRevision: at - 1 },
				{ key: b("txn/a"), target: "mod" as const, result: "less" as const, modRevision: at + 1 },
				{ key: b("txn/a"), target: "value" as const, result: "not_equal" as const, value: b("y") },
				{ key: b("txn/a"), target: "lease" as const, lease: 0n },
				{ ...prefix("txn/"), target: "value" as const, value: b("x") },
			];
			const inner = {
				compare: [{ key: b("txn/none"), target: "version" as const, version: 0 }],
				success: [{ requestPut: { key: b("txn/b"), value: b("1") } }],
			};
			const success = [
				{ requestRange: { key: b("txn/a") } },
				{ requestTxn: inner },
				{ requestDeleteRange: { key: b("txn/a") } },
			];
			const { answer } = await client.ask("KV/Txn", "TxnRequest", { compare, success }, "TxnResponse");
			assert.equal(answer!.succeeded, true);
			const [range, txn, gone] = answer!.responses;
			assert.equal(range!.responseRange!.kvs[0]!.value.toString(), "x");
			assert.equal(txn!.responseTxn!.succeeded, true);
			assert.notEqual(txn!.responseTxn!.responses[0]!.responsePut, undefined);
			assert.equal(gone!.responseDeleteRange!.deleted, 1);
			assert.equal(answer!.header!.revision, at + 1);
		});

		it("refuses with etcd's codes and texts", async () => {
			const put = (message: object) => failure(client.ask("KV/Put", "PutRequest", message, "PutResponse"));
			const range = (message: object) => failure(client.ask("KV/Range", "RangeRequest", message, "RangeResponse"));
			const txn = (message: object) => failure(client.ask("KV/Txn", "TxnRequest", message, "TxnResponse"));
			const key = b("k");
			const op = { requestPut: { key } };
			assert.deepEqual(await put({}), [3, "etcdserver: key is not provided"]);
			assert.deepEqual(await put({ key, lease: 9n }), [5, "etcdserver: requested lease not found"]);
			assert.deepEqual(await put({ key, value: key, ignoreValue: true }), [3, "etcdserver: value is provided"]);
			assert.deepEqual(await put({ key, lease: 9n, ignoreLease: true }), [3, "etcdserver: lease is provided"]);
			assert.deepEqual(await put({ key: b("no such"), ignoreValue: true }), [3, "etcdserver: key not found"]);
			assert.deepEqual(await put({ key, value: Buffer.alloc(1.6 * 2 ** 20) }), [3, "etcdserver: request is too large"]);
			assert.deepEqual(await put({ key, value: Buffer.alloc(3 * 2 ** 20) }), [
				8,
				"grpc: received message larger than max (3145736 vs. 2097152)",
			]);
			assert.deepEqual(await range({}), [3, "etcdserver: key is not provided"]);
			assert.deepEqual(await range({ key, revision: 1e9 }), [
				11,
				"etcdserver: mvcc: required revision is a future revision",
			]);
			assert.deepEqual(await txn({ success: [{}] }), [3, "etcdserver: key not found"]);
			assert.deepEqual(await txn({ success: [op, op] }), [3, "etcdserver: duplicate key given in txn request"]);
			assert.deepEqual(await txn({ success: Array.from({ length: 129 }, () => op) }), [
				3,
				"etcdserver: too many operations in txn request",
			]);
			assert.deepEqual(
				await failure(client.ask("KV/Compact", "CompactionRequest", { revision: 1e9 }, "CompactionResponse")),
				[11, "etcdserver: mvcc: required revision is a future revision"],
			);
		});
	});

	describe("Watch", () => {
		const watch = () => client.call("/etcdserverpb.Watch/Watch");
		const create = async (call: ReturnType<typeof watch>, request: object) => {
			call.send("WatchRequest", { createRequest: request });
			const answer = await call.next("WatchResponse");
			assert.equal(answer.created, true);
			return answer;
		};
		const texts = ({ events }: Message<"WatchResponse">) =>
			events.map((event) => `${event.type} ${event.kv?.key}=${event.kv?.value}`);

		it("gives history and what comes, with filters and previous pairs, to many watches of a stream", async () => {
			const from = await put("watch/a", "1");
			const call = watch();
			assert.equal((await create(call, { ...prefix("watch/"), startRevision: from })).watchId, 0);
			assert.deepEqual(texts(await call.next("WatchResponse")), ["put watch/a=1"]);
			const second = await create(call, { ...prefix("watch/"), watchId: 7, prevKv: true, filters: ["noput"] });
			assert.equal(second.watchId, 7);
			assert.equal((await create(call, { key: b("other") })).watchId, 1);
			await client.ask("KV/DeleteRange", "DeleteRangeRequest", { key: b("watch/a") }, "DeleteRangeResponse");
			const answers = [await call.next("WatchResponse"), await call.next("WatchResponse")];
			for (const answer of answers) assert.deepEqual(texts(answer), ["delete watch/a="]);
			const withPrevious = answers.find((answer) => answer.watchId === 7)!;
			assert.equal(withPrevious.events[0]!.prevKv!.value.toString(), "1");
			assert.equal(answers.find((answer) => answer.watchId === 0)!.events[0]!.prevKv, undefined);
			call.send("WatchRequest", { cancelRequest: { watchId: 7 } });
			assert.deepEqual(((answer) => [answer.watchId, answer.canceled])(await call.next("WatchResponse")), [7, true]);
			call.stream.close(8);
		});

		it("refuses what cannot be watched on the stream itself, which goes on", async () => {
			const call = watch();
			const refusal = async (request: object) => {
				const { watchId, canceled, cancelReason } = await create(call, request);
				return [watchId, canceled, cancelReason];
			};
			assert.deepEqual(await refusal({ key: b("a"), startRevision: -1 }), [
				-1,
				true,
				"etcdserver: mvcc: required revision has been compacted",
			]);
			assert.deepEqual(await refusal({ key: b("b"), rangeEnd: b("a") }), [-1, true, "mvcc: watcher range is empty"]);
			await create(call, { key: b("a"), watchId: 3 });
			assert.deepEqual(await refusal({ key: b("a"), watchId: 3 }), [
				-1,
				true,
				"mvcc: duplicate watch ID provided on the WatchStream",
			]);
			call.send("WatchRequest", { cancelRequest: { watchId: 99 } });
			call.send("WatchRequest", {});
			assert.deepEqual(await refusal({}), [0, false, ""]);
			call.stream.close(8);
		});

		it("tells progress: of one watch that is quiet, and of all when asked", async () => {
			const call = watch();
			const { watchId } = await create(call, { key: b("quiet"), progressNotify: true });
			const quiet = await call.next("WatchResponse");
			assert.deepEqual([quiet.watchId, quiet.events.length], [watchId, 0]);
			call.send("WatchRequest", { cancelRequest: { watchId } });
			while (!(await call.next("WatchResponse")).canceled);
			for (let i = 0; i < 5; i++) await create(call, { key: b(`quiet/${i}`), startRevision: i === 0 ? 1 : 0 });
			const revision = await put("elsewhere", "");
			call.send("WatchRequest", { progressRequest: {} });
			const all = await call.next("WatchResponse");
			assert.deepEqual([all.watchId, all.header!.revision, all.events.length], [-1, revision, 0]);
			call.stream.close(8);
		});

		it("cuts long answers into fragments for those who take them", async () => {
			for (let i = 0; i < 5; i++) await put(`fragment/${i}`, "f".repeat(1 << 20));
			const [whole, cut] = [watch(), watch()];
			await create(whole, { ...prefix("fragment/"), prevKv: true });
			await create(cut, { ...prefix("fragment/"), prevKv: true, fragment: true });
			await client.ask("KV/DeleteRange", "DeleteRangeRequest", prefix("fragment/"), "DeleteRangeResponse");
			const answer = await whole.next("WatchResponse");
			assert.equal(answer.events.length, 5);
			const answers = [await cut.next("WatchResponse")];
			while (answers.at(-1)!.fragment) answers.push(await cut.next("WatchResponse"));
			assert.ok(answers.length > 1);
			assert.deepEqual(
				answers.flatMap(({ events }) => events),
				answer.events,
			);
			for (const call of [whole, cut]) call.stream.close(8);
		});

		it("pauses for a client that does not read, which loses nothing", async () => {
			const from = await put("slow/0", "");
			const call = watch();
			await create(call, { ...prefix("slow/"), startRevision: from });
			call.stream.pause();
			for (let i = 1; i <= 100; i++) await put(`slow/${i}`, "s".repeat(50_000));
			call.stream.resume();
			const seen: string[] = [];
			while (seen.length < 101)
				for (const event of (await call.next("WatchResponse")).events) seen.push(event.kv!.key.toString());
			assert.deepEqual(
				seen,
				Array.from({ length: 101 }, (_, i) => `slow/${i}`),
			);
			call.stream.close(8);
		});

		it("ends a watch of what was compacted with the revision to resume from", async () => {
			const revision = await put("compacted", "1");
			await put("compacted", "2");
			const call = watch();
			assert.equal(
				(
					await client.ask(
						"KV/Compact",
						"CompactionRequest",
						{ revision: revision + 1, physical: true },
						"CompactionResponse",
					)
				).code,
				0,
			);
			const { watchId } = await create(call, { key: b("compacted"), startRevision: 1 });
			const end = await call.next("WatchResponse");
			assert.deepEqual(
				[end.watchId, end.canceled, end.compactRevision, end.cancelReason, end.header!.revision],
				[watchId, true, revision + 1, "", 0],
			);
			// Its id is taken until it is cancelled, which is answered.
			call.send("WatchRequest", { cancelRequest: { watchId } });
			const cancelled = await call.next("WatchResponse");
			assert.deepEqual([cancelled.watchId, cancelled.canceled, cancelled.compactRevision], [watchId, true, 0]);
			call.stream.close(8);
			assert.deepEqual(
				await failure(client.ask("KV/Range", "RangeRequest", { key: b("a"), revision: 1 }, "RangeResponse")),
				[11, "etcdserver: mvcc: required revision has been compacted"],
			);
			assert.deepEqual(
				await failure(client.ask("KV/Compact", "CompactionRequest", { revision: 1 }, "CompactionResponse")),
				[11, "etcdserver: mvcc: required revision has been compacted"],
			);
		});
	});

	describe("Lease", () => {
		it("grants, renews in order, lists, tells what is left, and revokes with the keys", async () => {
			const { answer } = await client.ask(
				"Lease/LeaseGrant",
				"LeaseGrantRequest",
				{ TTL: 60, ID: 77n },
				"LeaseGrantResponse",
			);
			assert.deepEqual([answer!.ID, answer!.TTL, answer!.error], [77n, 60, ""]);
			assert.deepEqual(
				await failure(client.ask("Lease/LeaseGrant", "LeaseGrantRequest", { TTL: 60, ID: 77n }, "LeaseGrantResponse")),
				[9, "etcdserver: lease already exists"],
			);
			assert.deepEqual(
				await failure(client.ask("Lease/LeaseGrant", "LeaseGrantRequest", { TTL: 1e10 }, "LeaseGrantResponse")),
				[11, "etcdserver: too large lease TTL"],
			);
			await put("leased", "", { lease: 77n });
			const call = client.call("/etcdserverpb.Lease/LeaseKeepAlive");
			for (const ID of [77n, 5n, 77n]) call.send("LeaseKeepAliveRequest", { ID });
			const answers = [
				await call.next("LeaseKeepAliveResponse"),
				await call.next("LeaseKeepAliveResponse"),
				await call.next("LeaseKeepAliveResponse"),
			];
			assert.deepEqual(
				answers.map(({ ID, TTL }) => [ID, TTL]),
				[
					[77n, 60],
					[5n, 0],
					[77n, 60],
				],
			);
			call.stream.end();
			assert.equal((await call.end()).code, 0);
			const left = await client.ask(
				"Lease/LeaseTimeToLive",
				"LeaseTimeToLiveRequest",
				{ ID: 77n, keys: true },
				"LeaseTimeToLiveResponse",
			);
			assert.deepEqual([left.answer!.grantedTTL, left.answer!.keys], [60, [b("leased")]]);
			assert.ok(left.answer!.TTL > 50 && left.answer!.TTL <= 60);
			const none = await client.ask(
				"Lease/LeaseTimeToLive",
				"LeaseTimeToLiveRequest",
				{ ID: 5n },
				"LeaseTimeToLiveResponse",
			);
			assert.deepEqual([none.code, none.answer!.TTL], [0, -1]);
			const all = await client.ask("Lease/LeaseLeases", "LeaseLeasesRequest", {}, "LeaseLeasesResponse");
			assert.deepEqual(all.answer!.leases, [{ ID: 77n }]);
			assert.equal(
				(await client.ask("Lease/LeaseRevoke", "LeaseRevokeRequest", { ID: 77n }, "LeaseRevokeResponse")).code,
				0,
			);
			assert.equal(
				(await client.ask("KV/Range", "RangeRequest", { key: b("leased") }, "RangeResponse")).answer!.count,
				0,
			);
			assert.deepEqual(
				await failure(client.ask("Lease/LeaseRevoke", "LeaseRevokeRequest", { ID: 77n }, "LeaseRevokeResponse")),
				[5, "etcdserver: requested lease not found"],
			);
		});
	});

	describe("Maintenance, Cluster and Auth", () => {
		it("say what the member is", async () => {
			const { member } = cluster.servers[0]!;
			const { answer } = await client.ask("Maintenance/Status", "StatusRequest", {}, "StatusResponse");
			assert.deepEqual(
				[answer!.version, answer!.leader, answer!.raftTerm, answer!.errors],
				["3.7.0", member.memberId, member.term, []],
			);
			const list = await client.ask(
				"Cluster/MemberList",
				"MemberListRequest",
				{ linearizable: true },
				"MemberListResponse",
			);
			assert.deepEqual(
				list.answer!.members.map(({ ID, name, clientURLs }) => [ID, name, clientURLs]),
				[[member.memberId, "m1", cluster.endpoints]],
			);
			const hash = await client.ask("Maintenance/HashKV", "HashKVRequest", {}, "HashKVResponse");
			const ours = await member.machine.hash(0);
			assert.deepEqual(
				[hash.answer!.hash, hash.answer!.hashRevision, hash.answer!.compactRevision],
				[ours.hash, ours.revision, ours.compactRevision],
			);
			assert.deepEqual(
				await failure(
					client.ask("Maintenance/MoveLeader", "MoveLeaderRequest", { targetID: 5n }, "MoveLeaderResponse"),
				),
				[9, "etcdserver: bad leader transferee"],
			);
			const downgrade = async (action: "validate" | "enable" | "cancel", version: string) => {
				const request = { action, version };
				const answer = await client.ask("Maintenance/Downgrade", "DowngradeRequest", request, "DowngradeResponse");
				return answer.answer?.version ?? `${answer.code} ${answer.message}`;
			};
			// As etcd 3.7.3 answers, but for the last.
			assert.equal(await downgrade("validate", "3.6.0"), "3.7");
			assert.equal(await downgrade("cancel", ""), "3.7");
			assert.equal(await downgrade("validate", "v3.6"), "3 etcdserver: wrong downgrade target version format");
			assert.equal(await downgrade("enable", "3.5.0"), "3 etcdserver: invalid downgrade target version");
			assert.match(await downgrade("enable", "3.6.0"), /^9 etcdserver: no etcd can take the data of this member/);
			assert.equal((await client.ask("Maintenance/Defragment", "DefragmentRequest", {}, "DefragmentResponse")).code, 0);
			assert.deepEqual((await client.ask("Maintenance/Alarm", "AlarmRequest", {}, "AlarmResponse")).answer!.alarms, []);
			assert.deepEqual(
				await failure(client.ask("Auth/Authenticate", "AuthenticateRequest", { name: "root" }, "AuthenticateResponse")),
				[9, "etcdserver: authentication is not enabled"],
			);
			assert.deepEqual(await failure(client.ask("Auth/AuthEnable", "AuthEnableRequest", {}, "AuthEnableResponse")), [
				9,
				"etcdserver: root user does not exist",
			]);
			assert.deepEqual(
				(await client.ask("Auth/AuthStatus", "AuthStatusRequest", {}, "AuthStatusResponse")).answer!.enabled,
				false,
			);
		});
	});

	it("counts calls by method and status under etcd's names", async () => {
		const read = async () => {
			const text = await (await fetch(`${cluster.endpoints[0]}/metrics`)).text();
			const of = (name: string, code: string) => {
				const labels = `grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_type="unary"${code}`;
				return Number(
					text
						.split("\n")
						.find((line) => line.startsWith(`${name}{${labels}}`))
						?.split(" ")[1],
				);
			};
			return [
				of("grpc_server_started_total", ""),
				of("grpc_server_handled_total", ',grpc_code="OK"'),
				of("grpc_server_handled_total", ',grpc_code="InvalidArgument"'),
			];
		};
		const before = await read();
		await put("counted", "");
		await client.ask("KV/Put", "PutRequest", {}, "PutResponse");
		assert.deepEqual(
			(await read()).map((count, i) => count - before[i]!),
			[2, 1, 1],
		);
	});

	it("is spoken over TLS by clients that show a certificate, told by ALPN, and by no others", async () => {
		const authority = await createAuthority("test");
		const pair = await authority.issue({ commonName: "member", hosts: ["127.0.0.1"] });
		const secure = await TestCluster.start({ size: 1, tls: { ca: authority.cert, pair } });
		await secure.leader();
		const url = secure.endpoints[0]!;
		const known = new TestClient(url, { ca: authority.cert, ...pair });
		const answer = await known.ask("KV/Put", "PutRequest", { key: b("a"), value: b("1") }, "PutResponse");
		assert.deepEqual([answer.code, answer.answer?.header?.revision], [0, 2]);
		const stranger = new TestClient(url, { ca: authority.cert });
		const refused = await stranger.raw("/etcdserverpb.KV/Put", Buffer.alloc(5));
		assert.equal(refused.code, -1);
		for (const one of [known, stranger]) await one.close();
		await secure.stop();
	});
});
