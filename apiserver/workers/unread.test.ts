import assert from "node:assert/strict";
import { UnreadRequests, unreadLimits } from "./unread.ts";

describe("workers/unread", () => {
	it("refuses a connection that floods before others, and nobody once all is read, also after the counter has wrapped", () => {
		const weight = 64 << 10;
		let [admitted, read] = [0, 0];
		const unread = new UnreadRequests(() => read | 0);
		const flood = (connection: () => object) => {
			while (unread.admit(connection(), weight)) admitted += weight;
			return admitted - read - weight;
		};
		const flooding = {};
		while (read < 2 ** 33) {
			assert.deepEqual([flood(() => flooding), flood(() => ({}))], [unreadLimits.crowded, unreadLimits.most]);
			read = admitted;
		}
	});
});
