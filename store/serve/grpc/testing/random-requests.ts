/** Random requests of etcd's API, good and bad ones, from a seed. */
import type { Random } from "../../../../kit/random.ts";
import type { Input, MessageName } from "../../../etcd/schema.ts";

export interface RandomRequest {
	readonly method: string;
	readonly request: MessageName;
	readonly message: object;
	readonly answer: MessageName;
}

/** Keys that ranges and prefixes meet. */
const keys = ["a", "aa", "ab", "b", "c", "\0", "d/1", "d/2", "\xff", "\xff\xff"].map((text) =>
	Buffer.from(text, "latin1"),
);
/** With a single zero byte: all from the key on. */
const ends = ["", "\0", "b", "c", "d0", "\xff", "a"].map((text) => Buffer.from(text, "latin1"));

function made(method: string, request: MessageName, answer: MessageName, message: object): RandomRequest {
	return { method, request, answer, message };
}

export class RandomRequests {
	readonly #random: Random;
	/** The store's revision, as the last answers said. */
	revision = 1;

	constructor(random: Random) {
		this.#random = random;
	}

	#chance(of: number): boolean {
		return this.#random.int(of) === 0;
	}

	#one<T>(list: readonly T[]): T {
		return list[this.#random.int(list.length)]!;
	}

	#key(): Buffer {
		return this.#chance(40) ? Buffer.alloc(0) : this.#one(keys);
	}

	#lease(): bigint {
		return BigInt(this.#random.int(4));
	}

	#revision(): number {
		const far = this.#one([-1, 0, 1, this.revision - 3, this.revision, this.revision + 1, this.revision + 1000]);
		return this.#chance(3) ? far : 0;
	}

	/** Puts, deletes, compactions and hashes over two keys. */
	nextAroundCompaction(): RandomRequest {
		const key = this.#one(keys.slice(0, 2));
		const revision = Math.max(this.revision - this.#random.int(3), 0);
		const kind = this.#random.int(6);
		if (kind < 2) return made("KV/Put", "PutRequest", "PutResponse", { key, value: key });
		if (kind < 4) {
			const rangeEnd = this.#chance(3) ? Buffer.from("\0") : Buffer.alloc(0);
			return made("KV/DeleteRange", "DeleteRangeRequest", "DeleteRangeResponse", { key, rangeEnd });
		}
		if (kind === 4) return made("KV/Compact", "CompactionRequest", "CompactionResponse", { revision, physical: true });
		return made("Maintenance/HashKV", "HashKVRequest", "HashKVResponse", { revision: 0 });
	}

	/** `inTxn`: without a revision below 0, which there means one that was compacted (docs/etcd-differences.md). */
	range(inTxn = false): Input<"RangeRequest"> {
		const sorted = this.#chance(2);
		const filter = () => (this.#chance(8) ? this.#random.int(this.revision + 3) : 0);
		return {
			key: this.#key(),
			rangeEnd: this.#chance(2) ? this.#one(ends) : Buffer.alloc(0),
			limit: this.#chance(3) ? this.#random.int(4) - 1 : 0,
			revision: inTxn ? Math.max(this.#revision(), 0) : this.#revision(),
			// Before 3.7 a target without an order meant an ascending one.
			sortOrder: sorted ? this.#one(["ascend", "descend"]) : "none",
			sortTarget: sorted ? this.#one(["key", "version", "create", "mod", "value"]) : "key",
			serializable: this.#chance(2),
			keysOnly: this.#chance(4),
			countOnly: this.#chance(6),
			minModRevision: filter(),
			maxModRevision: filter(),
			minCreateRevision: filter(),
			maxCreateRevision: filter(),
		};
	}

	#put(): Input<"PutRequest"> {
		return {
			key: this.#key(),
			value: this.#chance(6) ? Buffer.alloc(0) : Buffer.from(`v${this.#random.int(5)}`),
			lease: this.#chance(4) ? this.#lease() : 0n,
			prevKv: this.#chance(3),
			ignoreValue: this.#chance(10),
			ignoreLease: this.#chance(10),
		};
	}

	/** `inTxn`: without what etcd takes for no overlap there (docs/etcd-differences.md). */
	#delete(inTxn = false): Input<"DeleteRangeRequest"> {
		return {
			key: this.#key(),
			rangeEnd: this.#chance(3) ? this.#one(inTxn ? ends.slice(2) : ends) : Buffer.alloc(0),
			prevKv: this.#chance(2),
		};
	}

	#compare(): Input<"Compare"> {
		const operand = this.#random.int(3);
		const near = this.revision - this.#random.int(4);
		return {
			key: this.#key(),
			rangeEnd: this.#chance(5) ? this.#one(ends) : Buffer.alloc(0),
			result: this.#one(["equal", "greater", "less", "not_equal"]),
			...this.#one([
				{ target: "version" as const, version: operand },
				{ target: "create" as const, createRevision: near },
				{ target: "mod" as const, modRevision: near },
				{ target: "value" as const, value: Buffer.from(`v${operand}`) },
				{ target: "lease" as const, lease: this.#lease() },
				// The operand of another target counts for nothing.
				{ target: "version" as const, modRevision: near },
			]),
		};
	}

	#ops(depth: number): Input<"RequestOp">[] {
		return Array.from({ length: this.#random.int(4) }, () => {
			if (this.#chance(60)) return {};
			if (depth < 2 && this.#chance(6)) return { requestTxn: this.#txn(depth + 1) };
			return this.#one([
				() => ({ requestPut: this.#put() }),
				() => ({ requestRange: this.range(true) }),
				() => ({ requestDeleteRange: this.#delete(true) }),
			])();
		});
	}

	#txn(depth = 0): Input<"TxnRequest"> {
		const compare = Array.from({ length: this.#random.int(3) }, () => this.#compare());
		return { compare, success: this.#ops(depth), failure: this.#ops(depth) };
	}

	watch(): Input<"WatchCreateRequest"> {
		return {
			key: this.#key(),
			rangeEnd: this.#chance(2) ? this.#one(ends) : Buffer.alloc(0),
			startRevision: this.#chance(2) ? this.revision + 3 - this.#random.int(30) : this.#revision(),
			filters: (["noput", "nodelete"] as const).filter(() => this.#chance(4)),
			prevKv: this.#chance(2),
			watchId: this.#chance(2) ? this.#random.int(6) : 0,
			fragment: this.#chance(4),
			progressNotify: this.#chance(4),
		};
	}

	/** A put or a deletion. */
	write(): RandomRequest {
		if (this.#chance(3)) return made("KV/DeleteRange", "DeleteRangeRequest", "DeleteRangeResponse", this.#delete());
		return made("KV/Put", "PutRequest", "PutResponse", this.#put());
	}

	next(): RandomRequest {
		const kind = this.#random.int(100);
		if (kind < 30) return made("KV/Put", "PutRequest", "PutResponse", this.#put());
		if (kind < 60) return made("KV/Range", "RangeRequest", "RangeResponse", this.range());
		if (kind < 68) return made("KV/DeleteRange", "DeleteRangeRequest", "DeleteRangeResponse", this.#delete());
		if (kind < 84) return made("KV/Txn", "TxnRequest", "TxnResponse", this.#txn());
		if (kind < 86) {
			// Without 0 (docs/etcd-differences.md, 12).
			const revision = this.revision - this.#random.int(8) + (this.#chance(4) ? 10 : 0) || -1;
			return made("KV/Compact", "CompactionRequest", "CompactionResponse", { revision, physical: this.#chance(2) });
		}
		if (kind < 90) {
			// None ends within a run: when exactly one is gone, no two stores agree on.
			const TTL = this.#one([100_000, 200_000, 9_000_000_000, 9_000_000_001]);
			return made("Lease/LeaseGrant", "LeaseGrantRequest", "LeaseGrantResponse", { ID: this.#lease() + 1n, TTL });
		}
		if (kind < 92) return made("Lease/LeaseRevoke", "LeaseRevokeRequest", "LeaseRevokeResponse", { ID: this.#lease() });
		if (kind < 94) {
			const message = { ID: this.#lease(), keys: this.#chance(2) };
			return made("Lease/LeaseTimeToLive", "LeaseTimeToLiveRequest", "LeaseTimeToLiveResponse", message);
		}
		if (kind < 95) return made("Lease/LeaseLeases", "LeaseLeasesRequest", "LeaseLeasesResponse", {});
		if (kind < 97)
			return made("Maintenance/HashKV", "HashKVRequest", "HashKVResponse", {
				revision: this.#chance(4) ? this.revision + 1000 : 0,
			});
		return made("Auth/Authenticate", "AuthenticateRequest", "AuthenticateResponse", { name: "a", password: "b" });
	}
}
