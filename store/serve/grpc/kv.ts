/** etcd's KV service. */
import type { KeyValue } from "../../api.ts";
import { encode, write } from "../../etcd/codec.ts";
import { fromTxn, toDelete, toPut, toRange, toTxn } from "../../etcd/convert.ts";
import type { Message } from "../../etcd/schema.ts";
import type { WireWriter } from "../../etcd/wire.ts";
import { pairBytes } from "../../member/long-ranges.ts";
import type { RangeAnswer, Requests } from "../../member/requests.ts";
import { checkRange } from "../../mvcc/check.ts";
import { admitted, type Call, type Door, type Method, serverStream, unary } from "./call.ts";
import { GrpcError, grpcCode } from "./status.ts";

/** Answers up to this many bytes of keys and values are encoded in one piece, and longer ones in pieces of about as much. */
const pieceBytes = 256 << 10;

export function kvService(door: Door): ReadonlyMap<string, Method> {
	return new Map([
		["Range", unary("RangeRequest", "RangeResponse", admitted(door, range))],
		["RangeStream", serverStream("RangeRequest", admitted(door, rangeStream))],
		[
			"Put",
			unary(
				"PutRequest",
				"PutResponse",
				admitted(door, (requests, message) => requests.put(toPut(message))),
			),
		],
		["DeleteRange", unary("DeleteRangeRequest", "DeleteRangeResponse", admitted(door, deleteRange))],
		[
			"Txn",
			unary(
				"TxnRequest",
				"TxnResponse",
				admitted(door, (requests, message, call) => requests.txn(toTxn(message), undefined, call).then(fromTxn)),
			),
		],
		[
			"Compact",
			unary(
				"CompactionRequest",
				"CompactionResponse",
				admitted(door, (requests, message) => requests.compact(message)),
			),
		],
	]);
}

function range(
	requests: Requests,
	message: Message<"RangeRequest">,
	call: Call,
): RangeAnswer | Promise<RangeAnswer | undefined> {
	const answer = requests.range(toRange(message), call);
	const inPieces = (read: RangeAnswer) => {
		const { header, kvs, more, count } = read;
		if (pairBytes(kvs) <= pieceBytes) return read;
		const before = (writer: WireWriter) => write(writer, "RangeResponse", { header });
		const after = encode("RangeResponse", { more, count });
		return sendLong(requests, call, before, kvs, (some) => encode("RangeResponse", { kvs: some }), after);
	};
	return answer instanceof Promise ? answer.then(inPieces) : inPieces(answer);
}

async function deleteRange(requests: Requests, message: Message<"DeleteRangeRequest">, call: Call) {
	const answer = await requests.deleteRange(toDelete(message));
	const { header, deleted, prevKvs } = answer;
	if (pairBytes(prevKvs) <= pieceBytes) return answer;
	const before = (writer: WireWriter) => write(writer, "DeleteRangeResponse", { header, deleted });
	return sendLong(requests, call, before, prevKvs, (some) => encode("DeleteRangeResponse", { prevKvs: some }));
}

/** One message, its pairs encoded in pieces with turns between them. */
async function sendLong(
	requests: Requests,
	call: Call,
	before: (writer: WireWriter) => void,
	pairs: readonly KeyValue[],
	encodePairs: (some: readonly KeyValue[]) => Buffer,
	after?: Buffer,
): Promise<undefined> {
	const pieces: Buffer[] = [];
	for (const some of cut(pairs)) {
		pieces.push(encodePairs(some));
		await requests.turn();
		if (call.abandoned) return;
	}
	if (after !== undefined) pieces.push(after);
	call.sendPieces(before, pieces);
	call.end();
}

function* cut(kvs: readonly KeyValue[]): Generator<readonly KeyValue[]> {
	let from = 0;
	let bytes = 0;
	for (const [i, { key, value }] of kvs.entries()) {
		bytes += key.length + value.length;
		if (bytes < pieceBytes) continue;
		yield kvs.slice(from, i + 1);
		from = i + 1;
		bytes = 0;
	}
	if (from < kvs.length) yield kvs.slice(from);
}

async function rangeStream(requests: Requests, message: Message<"RangeRequest">, call: Call): Promise<void> {
	const request = toRange(message);
	const wrong = checkRange(request);
	if (wrong !== undefined) throw wrong;
	if (message.sortOrder !== "none" && (message.sortOrder !== "ascend" || message.sortTarget !== "key")) {
		throw new GrpcError(grpcCode.unimplemented, "RangeStream does not support custom sort orders");
	}
	const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = message;
	if (minModRevision !== 0 || maxModRevision !== 0 || minCreateRevision !== 0 || maxCreateRevision !== 0) {
		throw new GrpcError(grpcCode.unimplemented, "RangeStream does not support revision filters");
	}
	const pages = await requests.rangePages(request, call);
	// The last message carries header, more and count.
	let last: readonly KeyValue[] | undefined;
	for await (const kvs of pages.pages()) {
		if (last !== undefined) call.send("RangeStreamResponse", { rangeResponse: { kvs: last } });
		await call.taken();
		if (call.abandoned) return;
		last = kvs;
	}
	const { more, count, revision } = pages;
	const rangeResponse = { header: requests.header(revision), kvs: last ?? [], more, count };
	call.send("RangeStreamResponse", { rangeResponse });
	call.end();
}
