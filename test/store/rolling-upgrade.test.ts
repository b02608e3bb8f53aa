/**
 * From another version to this one and back, member by member, under writes. BARQUE_BEFORE names a checkout or an installed package of
 * the other version; `.ci/upgrade` makes one of any commit.
 */
import assert from "node:assert/strict";
import path from "node:path";
import { launcher } from "../../cluster/launcher.ts";
import { StoreProcesses } from "../../cluster/store-processes.ts";
import { connectStore } from "../../store/client/client.ts";
import { findLost, Load } from "./load.ts";

const before = process.env["BARQUE_BEFORE"];
const putsBetween = 300;
/** More entries than a leader keeps for those who are behind. */
const missed = 6000;

if (before !== undefined) {
	describe(`the store, beside the version in ${path.basename(before)}`, function () {
		this.timeout(300_000);
		const other = path.join(path.resolve(before), "bin", "barque.js");

		it("comes to this version member by member, also after going back half-way, and loses nothing that was written meanwhile", async () => {
			const store = await StoreProcesses.create(3, ["--snapshot-count=500"]);
			const start = async (name: string, program: string) => {
				const result = await store.start(name, program === launcher ? ["--peer-allow-version-1"] : [], program);
				assert.equal(result, "ready", store.output(name));
			};
			try {
				await Promise.all(store.names.map((name) => start(name, other)));
				const client = store.connect();
				const load = new Load(client);
				const [m1 = "", m2 = "", m3 = ""] = store.names;
				// While one is of the other version, nothing is written that it does not know, and the way back is open.
				for (const [name, program] of [
					[m1, launcher],
					[m2, launcher],
					[m2, other],
					[m1, other],
					[m3, launcher],
					[m2, launcher],
					[m1, launcher],
				] as const) {
					await store.stop(name);
					// m1 misses more than the others keep of their logs: it gets a snapshot of the other version.
					await load.reach(load.total + (name === m1 ? missed : putsBetween));
					await start(name, program);
					await load.reach(load.total + putsBetween);
				}
				await load.reach(load.total + putsBetween);
				await load.stop();
				await client.close();
				for (const endpoint of store.endpoints) {
					const reader = connectStore({ endpoints: [endpoint] });
					assert.deepEqual(await findLost(reader, load), [], endpoint);
					await reader.close();
				}
				// Only what this version knows.
				const operator = connectStore({ endpoints: store.endpoints });
				const { members: all } = await operator.members.list();
				const { id } = all.find(({ name }) => name === "m3")!;
				const moved = await operator.members.update(id, [store.peerUrl("m3").replace("127.0.0.1", "localhost")]);
				assert.match(moved.members.find((each) => each.id === id)!.peerUrls[0]!, /localhost/);
				await operator.close();
			} finally {
				await store.close();
			}
		});
	});
}
