import assert from "node:assert/strict";
import { seededRandom } from "../../kit/random.ts";
import { SharedFrames } from "./frames.ts";

describe("workers/frames", () => {
	it("has a frame once in a turn, and begins anew when all was read", () => {
		const frames = new SharedFrames(100, () => undefined);
		const [one, other] = [Buffer.from("one"), Buffer.from("other")];
		assert.deepEqual([frames.put(one), frames.put(other), frames.put(one)], [0, 3, 0]);
		frames.endTurn();
		assert.equal(frames.put(other), 0);
		assert.equal(frames.put(Buffer.alloc(96)), undefined);
	});

	const seed = Number(process.env["BARQUE_SEED"] ?? 1);
	it(`writes over nothing that is yet to be read, and has room again afterwards; BARQUE_SEED=${seed}`, () => {
		const random = seededRandom(seed);
		const unread: { readonly turn: number; readonly put: { at: number; frame: Buffer }[] }[] = [];
		const frames = new SharedFrames(1000, () => unread[0]?.turn);
		const memory = Buffer.from(frames.memory);
		const counts = { fitted: 0, refused: 0, wrapped: 0 };
		for (let turn = 0; turn < 20_000; turn++) {
			const put = Array.from({ length: random.int(4) }, () => random.bytes(random.int(300))).flatMap((frame) => {
				const at = frames.put(frame);
				counts[at === undefined ? "refused" : at === 0 && unread.length > 0 ? "wrapped" : "fitted"]++;
				return at === undefined ? [] : [{ at, frame }];
			});
			unread.push({ turn: frames.turn, put });
			frames.endTurn();
			for (const { at, frame } of unread.splice(0, random.int(4)).flatMap(({ put }) => put)) {
				assert.deepEqual(memory.subarray(at, at + frame.length), frame, `turn ${turn}`);
			}
		}
		assert.ok(counts.wrapped > 100 && counts.refused > 100 && counts.fitted > counts.refused, JSON.stringify(counts));
	});
});
