/**
 * Memory that a replica's threads share, in which the bytes of answers reach the workers: an event is put there once for all of them, and each
 * takes it out once for all of its watches. Connections never hold on to it, so a slow client cannot keep it from others.
 *
 * It is a ring. Positions count the bytes since it was last empty; a frame lies at its position modulo the size, in one piece.
 */
import { copyToShared } from "../../kit/shared-memory.ts";

export class SharedFrames {
	readonly memory: SharedArrayBuffer;
	readonly #bytes: Buffer;
	readonly #oldestUnread: () => number | undefined;
	/** Where the frames of this turn lie, by what they were made of. */
	readonly #known = new Map<Buffer, number>();
	/** Positions. Invariant: `#tail <= #turn <= #head <= #tail + size`, and nobody reads what is before `#tail`. */
	#tail = 0;
	#turn = 0;
	#head = 0;

	/** `oldestUnread`: of the positions that `turn` gave, the least whose frames a worker has yet to read. */
	constructor(size: number, oldestUnread: () => number | undefined) {
		this.memory = new SharedArrayBuffer(size);
		this.#bytes = Buffer.from(this.memory);
		this.#oldestUnread = oldestUnread;
	}

	/** The position at which the frames of this turn begin. */
	get turn(): number {
		return this.#turn;
	}

	/** Where `frame` lies in the memory; undefined: there is no room. Until the turn ends, the same Buffer counts as the same bytes. */
	put(frame: Buffer): number | undefined {
		const known = this.#known.get(frame);
		if (known !== undefined) return known;
		if (this.#known.size === 0) this.#reclaim();
		const size = this.#bytes.length;
		const untilEnd = size - (this.#head % size);
		const position = frame.length <= untilEnd ? this.#head : this.#head + untilEnd;
		if (position + frame.length > this.#tail + size) return undefined;
		this.#head = position + frame.length;
		copyToShared(frame, this.#bytes, position % size);
		this.#known.set(frame, position % size);
		return position % size;
	}

	/** Once `oldestUnread` knows of this turn. */
	endTurn(): void {
		this.#known.clear();
		this.#turn = this.#head;
	}

	#reclaim(): void {
		const oldest = this.#oldestUnread();
		this.#tail = oldest ?? 0;
		// From its beginning again: pages that were never touched take no memory.
		if (oldest === undefined) this.#turn = this.#head = 0;
	}
}
