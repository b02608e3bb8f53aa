/** What is particular to workers; `http/http2.test.ts` asks the same of them as of the main thread. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import http2 from "node:http2";
import https from "node:https";
import { tmpdir } from "node:os";
import path from "node:path";
import { buffer, text } from "node:stream/consumers";
import { finished } from "node:stream/promises";
import { setImmediate as nextTurn } from "node:timers/promises";
import tls from "node:tls";
import { createLogger } from "../../kit/log.ts";
import { type Authority, createAuthority, type KeyPair } from "../../kit/pki.ts";
import { seededRandom } from "../../kit/random.ts";
import { eventually } from "../../test/until.ts";
import { type ApiResponse, type Handler, room, writeAll } from "../http/types.ts";
import { startHarness } from "../testing/harness.ts";
import { inWorkers } from "../testing/openers.ts";
import { defaultWorkers, type ServedPort, type WorkersOptions } from "./listener.ts";

const digest = (bytes: Buffer) => createHash("sha256").update(bytes).digest("hex");

describe("workers/listener", () => {
	let authority: Authority;
	let pair: KeyPair;
	let server: ServedPort | undefined;
	const sessions: http2.ClientHttp2Session[] = [];

	const start = async (handler: Handler, more?: Partial<WorkersOptions>) => {
		server = await inWorkers(pair, handler, more);
		return server;
	};
	const to = () => ({ host: "127.0.0.1", port: server!.port, ca: authority.cert });
	const connect = (options: http2.SecureClientSessionOptions = {}) => {
		const session = http2.connect(`https://127.0.0.1:${server!.port}`, { ca: authority.cert, ...options });
		sessions.push(session.on("error", () => {}));
		return session;
	};
	const get1 = async (path = "/") => (await once(https.get({ ...to(), path, agent: false }), "response"))[0];
	const answer = (response: ApiResponse, said = "done") => {
		response.head(200, {});
		response.end(said);
	};

	before(async () => {
		authority = await createAuthority("test");
		pair = await authority.issue({ commonName: "server", hosts: ["127.0.0.1"], usages: ["server"] });
	});
	afterEach(async () => {
		for (const session of sessions.splice(0)) session.destroy();
		const closed = server?.close();
		server?.destroy();
		server = undefined;
		await closed;
	});

	it("chooses their number from the machine", () => {
		const counts = [1, 2, 3, 4, 6, 8, 64].map((processors) => defaultWorkers(processors, "linux"));
		assert.deepEqual([...counts, defaultWorkers(8, "darwin")], [0, 0, 0, 2, 3, 4, 4, 0]);
	});

	it("does not share a port with another replica", async () => {
		const { port } = await start(async (_, response) => answer(response));
		await assert.rejects(
			inWorkers(pair, async () => {}, { port }).then((other) => other.close()),
			{ code: "EADDRINUSE" },
		);
	});

	const seed = Number(process.env["BARQUE_SEED"] ?? 1);
	for (const frameBytes of [32 << 20, 100_000]) {
		it(`gives all who watch every byte in order, through ${frameBytes} shared ones; BARQUE_SEED=${seed}`, async () => {
			const random = seededRandom(seed);
			const events = Array.from({ length: 600 }, (_, i) => random.bytes(random.int(i % 100 === 0 ? 300_000 : 4000)));
			await start(
				async (request, response) => {
					response.head(200, {});
					for (const event of events) {
						if (!response.write(event)) await room(request, response);
						else if (random.int(8) === 0) await nextTurn();
					}
					response.end();
				},
				{ frameBytes },
			);
			const multiplexed = Array.from({ length: 8 }, () => connect()).flatMap((session) =>
				[1, 2, 3].map(() => buffer(session.request({ ":path": "/" }))),
			);
			const single = Array.from({ length: 8 }, async () => buffer(await get1()));
			const got = await Promise.all([...multiplexed, ...single]);
			assert.deepEqual(new Set(got.map(digest)), new Set([digest(Buffer.concat(events))]));
		});
	}

	it("gives each its own chunks of a long answer, also those who read late", async () => {
		const chunksOf = (path: string) => Array.from({ length: 80 }, (_, i) => Buffer.alloc(60_000, `${path} ${i}`));
		await start(
			async (request, response) => {
				response.head(200, {});
				await writeAll(request, response, chunksOf(request.path));
				response.end();
			},
			{ count: 1 },
		);
		const get2 = async (path: string) => connect().request({ ":path": path });
		const asked = [get1, get2, get1, get2, get1, get2].map((get, i) => get(`/${i}`));
		for (const [i, answer] of asked.entries()) {
			assert.equal(digest(await buffer(await answer)), digest(Buffer.concat(chunksOf(`/${i}`))));
		}
	});

	it("lets a writer use its memory over once the answer no longer holds it", async () => {
		await start(async (request, response) => {
			response.head(200, {});
			let chunk = Buffer.alloc(1);
			for (const letter of "abcdefgh") {
				if (response.holds) chunk = Buffer.alloc(1);
				chunk.write(letter);
				await writeAll(request, response, [chunk.subarray()]);
				if (letter === "d") await nextTurn();
			}
			response.end();
		});
		assert.equal(await text(await get1()), "abcdefgh");
	});

	it("asks to wait for a client that takes nothing, and ends it when too much waits for all such", async () => {
		const chunk = Buffer.alloc(32 << 10);
		const written: number[] = [];
		const lines: string[] = [];
		const { sending } = await start(
			async (request, response) => {
				if (request.path === "/other") return answer(response);
				response.head(200, {});
				while (!request.signal.aborted && response.bytesWritten < 64 << 20) await writeAll(request, response, [chunk]);
				written.push(response.bytesWritten);
			},
			{ mostSendBytes: 2 << 20, log: createLogger({ write: (line) => lines.push(line) }) },
		);
		for (let i = 0; i < 40; i++) {
			const stream = connect().request({ ":path": "/" });
			stream.on("error", () => {}).pause();
		}
		await eventually("some are ended, and counted", async () => sending().ended >= 10 && written.length >= 10);
		assert.ok(written.every((bytes) => bytes < 1 << 20));
		assert.ok(sending().bytes <= sending().most);
		assert.match(lines.join(), /"level":"warn","msg":"too many bytes wait for slow responses/);
		assert.equal(await text(await get1("/other")), "done");
	});

	it("tells clients to come again while the main thread is far behind, and not afterwards", async () => {
		const { port } = await start(async (_, response) => answer(response), { count: 1 });
		// In a process of its own, for this thread stands still.
		const flood = `
			const session = () => require("node:http2").connect("https://127.0.0.1:${port}", { rejectUnauthorized: false });
			for (let i = 0; i < 6; i++) {
				const one = session();
				for (let j = 0; j < 200; j++) {
					one.request({ ":path": "/?" + "a".repeat(40000) }).on("response", (head) => {
						console.log(head[":status"], head["retry-after"]);
						process.exit();
					});
				}
			}`;
		const env = { ...process.env, NO_COLOR: "1" };
		assert.equal(
			spawnSync(process.execPath, ["-e", flood], { encoding: "utf8", env, timeout: 100_000 }).stdout,
			"429 1\n",
		);
		await eventually("it answers again", async () => (await get1()).resume().statusCode === 200);
	});

	it("hands over a connection that changes its protocol, with what came behind the head, until its end", async () => {
		const over = Promise.withResolvers<void>();
		await start(async (request) => {
			const { socket, first } = request.tunnel!();
			socket.write(Buffer.concat([Buffer.from("101 "), first]));
			socket.pipe(socket);
			over.resolve(finished(socket));
		});
		const socket = tls.connect(to());
		const sent = seededRandom(seed).bytes(4 << 20);
		socket.write("GET /proxy HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\nearly ");
		socket.write(sent);
		const expected = Buffer.concat([Buffer.from("101 early "), sent]);
		const heard: Buffer[] = [];
		let bytes = 0;
		for await (const chunk of socket) {
			heard.push(chunk);
			bytes += chunk.length;
			if (bytes === expected.length) socket.end();
		}
		assert.equal(digest(Buffer.concat(heard)), digest(expected));
		await over.promise;
	});

	it("cuts an answer that HTTP cannot say, and no other", async () => {
		const lines: string[] = [];
		const log = createLogger({ write: (line) => lines.push(line) });
		await start(
			async ({ path }, response) => {
				response.head(200, path === "/bad" ? { "x-bad": "a\nb" } : {});
				response.end("done");
			},
			{ log, count: 1 },
		);
		await assert.rejects(get1("/bad"), /socket hang up/);
		assert.equal(await text(await get1()), "done");
		await eventually("it is logged", async () => /connection failed.*x-bad/.test(lines.join()));
	});

	it("sends what was written before an answer was cut", async () => {
		await start(async (_, response) => {
			response.head(200, {});
			response.write(Buffer.from("begun"));
			await nextTurn();
			response.destroy();
		});
		for (let i = 0; i < 8; i++) {
			const socket = tls.connect(to());
			socket.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
			assert.match(await text(socket), /^HTTP\/1.1 200 .*begun\r\n$/s);
		}
	});

	it("tells of a certificate that nobody vouches for only that there is one", async () => {
		await start(async (request, response) => answer(response, JSON.stringify(request.peerCertificate())), {
			clientCa: authority.cert,
		});
		const own = await (await createAuthority("other")).issue({ commonName: "whatever it likes" });
		assert.deepEqual(JSON.parse(await text(connect(own).request({ ":path": "/" }))), { subject: {}, verified: false });
	});

	it("drains: a request that came before is answered, and idle connections do not hold it up", async () => {
		const [begun, goOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
		const listening = await start(async ({ path }, response) => {
			if (path === "/slow") {
				begun.resolve();
				await goOn.promise;
			}
			answer(response);
		});
		const idle = connect();
		await text(idle.request({ ":path": "/" }));
		const slow = get1("/slow");
		await begun.promise;
		const closed = listening.close();
		listening.drain();
		await once(idle, "goaway");
		goOn.resolve();
		assert.equal(await text(await slow), "done");
		await closed;
	});

	it("shows a renewed certificate", async () => {
		const folder = mkdtempSync(path.join(tmpdir(), "barque-workers-"));
		const tlsFiles = { cert: path.join(folder, "crt"), key: path.join(folder, "key") };
		const put = (one: KeyPair) => {
			for (const part of ["cert", "key"] as const) writeFileSync(tlsFiles[part], one[part], { mode: 0o600 });
		};
		const shown = async () => {
			const socket = tls.connect(to());
			await once(socket, "secureConnect");
			const name = socket.getPeerCertificate().subject.CN;
			socket.destroy();
			return name;
		};
		try {
			put(pair);
			await start(async () => {}, { tlsFiles });
			assert.equal(await shown(), "server");
			put(await authority.issue({ commonName: "renewed", hosts: ["127.0.0.1"], usages: ["server"] }));
			for (let i = 0; i < 8; i++) assert.equal(await shown(), "renewed");
		} finally {
			rmSync(folder, { recursive: true });
		}
	});

	it("serves the API: users by their certificates, writes, and watches of them", async () => {
		const api = await startHarness({ servingWorkers: { count: 2 } });
		try {
			const maps = "/api/v1/namespaces/default/configmaps";
			const stranger = await (await createAuthority("other")).issue({
				commonName: "admin",
				organizations: ["system:masters"],
			});
			const status = async (options: http2.SecureClientSessionOptions) => {
				const session = http2.connect(api.server.url, { ca: api.authority.cert, ...options });
				const [head] = await once(session.request({ ":path": maps }), "response");
				session.destroy();
				return head[":status"];
			};
			assert.deepEqual([await status(api.admin), await status(stranger), await status({})], [200, 401, 403]);
			assert.equal((await api.call("GET", maps, { as: await api.client("nobody") })).status, 403);
			const watches = await Promise.all(Array.from({ length: 40 }, () => api.watch(`${maps}?watch=1`)));
			for (const size of [10, 500_000]) {
				const body = { metadata: { name: `of-${size}` }, data: { a: "x".repeat(size) } };
				assert.equal((await api.call("POST", maps, { body })).status, 201);
				for (const watch of watches) assert.deepEqual((await watch.next())?.object.data, body.data);
			}
			for (const watch of watches) watch.stop();
			const watching = /^apiserver_longrunning_requests\{.*"configmaps".*\} 0$/m;
			await eventually("the watches have ended", async () => watching.test((await api.call("GET", "/metrics")).text));
		} finally {
			await api.close();
		}
	});
});
