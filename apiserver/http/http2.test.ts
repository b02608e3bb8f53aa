import assert from "node:assert/strict";
import { once } from "node:events";
import http2 from "node:http2";
import { type Readable, Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { type Authority, createAuthority } from "../../kit/pki.ts";
import type { ApiError } from "../machinery/errors.ts";
import { type Opener, openers } from "../testing/openers.ts";
import type { Listening } from "./listener.ts";
import { type ApiRequest, type ApiResponse, room } from "./types.ts";

type Head = http2.IncomingHttpHeaders & { readonly ":status": number };

function behaves(listen: Opener): void {
	let authority: Authority;
	let server: Listening;
	let session: http2.ClientHttp2Session;
	let handle: (request: ApiRequest, response: ApiResponse) => Promise<void>;

	const ask = async (headers: http2.OutgoingHttpHeaders, body?: Buffer) => {
		const stream = session.request(headers, { endStream: body === undefined });
		const answered = once(stream, "response");
		if (body !== undefined) stream.end(body);
		const said = await text(stream);
		const [head] = (await answered) as [Head];
		return { head, said };
	};

	before(async () => {
		authority = await createAuthority("test");
		const pair = await authority.issue({ commonName: "server", hosts: ["127.0.0.1"], usages: ["server"] });
		server = await listen(pair, (request, response) => handle(request, response));
		session = http2.connect(`https://127.0.0.1:${server.port}`, { ca: authority.cert });
	});
	after(() => {
		session.destroy();
		void server.close();
		server.destroy();
	});

	it("gives the request as it was sent: repeated fields apart, cookies together, names of users in UTF-8", async () => {
		let seen: ApiRequest | undefined;
		handle = async (request, response) => {
			seen = request;
			response.head(200, { "x-many": ["a", "b"], "audit-id": "1" });
			response.end("done");
		};
		const { head, said } = await ask({
			":path": "/a%20b?c=d%20e",
			cookie: ["a=1", "b=2"],
			"x-one": ["1", "2", "3"],
			"impersonate-user": Buffer.from("jörg").toString("latin1"),
		});
		assert.deepEqual([head[":status"], head["x-many"], head["audit-id"], said], [200, "a, b", "1", "done"]);
		assert.ok(Math.abs(Date.parse(String(head.date)) - Date.now()) < 60_000);
		assert.deepEqual([seen?.method, seen?.path, seen?.query.get("c")], ["GET", "/a%20b", "d e"]);
		const { host, cookie, "x-one": many, "impersonate-user": user } = seen?.headers ?? {};
		assert.deepEqual([host, cookie, many, user], [`127.0.0.1:${server.port}`, "a=1; b=2", ["1", "2", "3"], "jörg"]);
	});

	it("answers HEAD, 204 and 304 without a body, whatever is written", async () => {
		handle = async ({ path }, response) => {
			response.head(Number(path.slice(1)), {});
			response.write(Buffer.from("body"));
			response.end();
		};
		for (const [method, status, body] of [
			["HEAD", 200, ""],
			["GET", 200, "body"],
			["GET", 204, ""],
			["GET", 304, ""],
		] as const) {
			const { head, said } = await ask({ ":method": method, ":path": `/${status}` });
			assert.deepEqual([head[":status"], said], [status, body]);
		}
	});

	it("takes bodies whole or as they come, and refuses larger ones than it is told to", async () => {
		handle = async (request, response) => {
			let size = 0;
			try {
				if (request.path === "/whole") size = (await request.body(3 << 20)).length;
				else for await (const chunk of request.stream?.() ?? []) size += chunk.length;
				response.head(200, {});
			} catch (error) {
				response.head((error as ApiError).code, {});
			}
			response.end(String(size));
		};
		const post = async (path: string, size: number, headers: http2.OutgoingHttpHeaders = {}) => {
			const { head, said } = await ask({ ":method": "POST", ":path": path, ...headers }, Buffer.alloc(size));
			return [head[":status"], Number(said)];
		};
		for (const path of ["/whole", "/stream"]) {
			for (const size of [0, 1, 3 << 20]) assert.deepEqual(await post(path, size), [200, size], `${path} ${size}`);
		}
		assert.deepEqual(await post("/whole", (3 << 20) + 1), [413, 0]);
		assert.deepEqual(await post("/whole", 4 << 20, { "content-length": 4 << 20 }), [413, 0]);
	});

	it("bodies that nobody asks for, or that are not read, take no room from later ones", async () => {
		handle = async (request, response) => {
			if (request.path === "/") await request.body(1 << 20);
			else {
				if (request.path === "/unread") (request.stream?.() as Readable | undefined)?.on("error", () => {});
				await new Promise((resolve) => setTimeout(resolve, 5));
			}
			response.head(200, {});
			response.end("done");
		};
		// Each within its stream's window, together more than the connection's.
		for (const path of ["/late", "/unread"]) {
			for (let i = 0; i < 3; i++) {
				const answers = Array.from({ length: 15 }, () =>
					ask({ ":method": "POST", ":path": path }, Buffer.alloc(200_000)),
				);
				for (const { said } of await Promise.all(answers)) assert.equal(said, "done");
			}
			assert.equal((await ask({ ":method": "POST", ":path": "/" }, Buffer.alloc(1 << 20))).said, "done");
		}
	});

	it("bodies that wait to be read hold up no others", async () => {
		const release = Promise.withResolvers<void>();
		handle = async (request, response) => {
			if (request.path === "/waits") await release.promise;
			const { length } = await request.body(1 << 20);
			response.head(200, {});
			response.end(String(length));
		};
		const post = (path: string, size: number) => ask({ ":method": "POST", ":path": path }, Buffer.alloc(size));
		const waiting = Array.from({ length: 10 }, () => post("/waits", 250_000));
		assert.equal((await post("/", 1 << 20)).said, String(1 << 20));
		release.resolve();
		for (const { said } of await Promise.all(waiting)) assert.equal(said, "250000");
	});

	it("a body that is passed on as it comes is given up with its reader, however quiet its client is", async () => {
		handle = async (request, response) => {
			const reader = new Writable({ write: (_chunk, _encoding, done) => done() });
			setImmediate(() => reader.destroy(new Error("refused")));
			const passOn = async function* (body: AsyncIterable<Buffer>) {
				yield* body;
			};
			const said = await pipeline(request.stream!(), passOn, reader).catch((error: Error) => error.message);
			response.head(503, {});
			response.end(String(said));
		};
		for (const headers of [{}, { "content-length": 10 }]) {
			const stream = session.request({ ":method": "POST", ":path": "/", ...headers });
			assert.equal(String((await once(stream, "data"))[0]), "refused");
			stream.destroy();
		}
	});

	it("the rest of a body that was given up is taken, though the answer goes on", async () => {
		const sent = Promise.withResolvers<void>();
		handle = async (request, response) => {
			for await (const _ of request.stream!()) break;
			response.head(200, {});
			await sent.promise;
			response.end("done");
		};
		const stream = session.request({ ":method": "POST", ":path": "/" });
		stream.end(Buffer.alloc(2 << 20), sent.resolve);
		assert.equal(await text(stream), "done");
	});

	it("an answer that is cut while its client reads nothing holds up nobody", async () => {
		const ended = Promise.withResolvers<void>();
		handle = async (request, response) => {
			response.head(200, {});
			assert.equal(response.write(Buffer.alloc(1 << 20)), false);
			setImmediate(() => response.destroy());
			await room(request, response);
			ended.resolve();
		};
		const stream = session.request({ ":path": "/" });
		stream.on("error", () => {});
		await ended.promise;
	});

	it("tells a client that waits for it to go on, once the body is asked for", async () => {
		handle = async (request, response) => {
			const body = await request.body(10);
			response.head(200, {});
			response.end(body);
		};
		const stream = session.request({ ":method": "POST", ":path": "/", expect: "100-continue" });
		await once(stream, "continue");
		stream.end("go on");
		assert.equal(await text(stream), "go on");
	});

	it("a request that its client takes back ends its signal, and a body that it waits for", async () => {
		const ended = Promise.withResolvers<string>();
		const begun = Promise.withResolvers<void>();
		handle = async (request) => {
			begun.resolve();
			const name = await request.body(10).catch((error: Error) => error.name);
			ended.resolve(`${name} ${request.signal.aborted}`);
		};
		const stream = session.request({ ":method": "POST", ":path": "/" });
		stream.write("x");
		await begun.promise;
		stream.destroy();
		assert.equal(await ended.promise, "ClientGone true");
	});
}

for (const [where, listen] of Object.entries(openers)) describe(`http/http2, ${where}`, () => behaves(listen));
