/**
 * Requests that a worker has handed on, and the main thread has yet to read. A thread that reads sockets itself takes no more than it can
 * do; a worker would. Nobody is authenticated yet, so those are refused first whose own connection has many waiting.
 */

/** Weights are about bytes. */
export const unreadLimits = {
	/** Of all together, above which heavy connections are refused. */
	crowded: 32 << 20,
	heavy: 128 << 10,
	/** Above which all are. */
	most: 128 << 20,
} as const;

export class UnreadRequests {
	readonly #read: () => number;
	/** All that was admitted since the start. */
	#admitted = 0;
	/** What each has asked since the main thread had last read all of it, and `#admitted` after its latest request. */
	readonly #connections = new WeakMap<object, { weight: number; upTo: number }>();

	/** `read`: the weight that the main thread has read since the start, wrapped around to 32 bits. */
	constructor(read: () => number) {
		this.#read = read;
	}

	/** False: it is to be told to come again, and does not count. */
	admit(connection: object, weight: number): boolean {
		const unread = (this.#admitted - this.#read()) | 0;
		const own = this.#connections.get(connection) ?? { weight: 0, upTo: 0 };
		if (own.upTo <= this.#admitted - unread) own.weight = 0;
		if (unread > (own.weight > unreadLimits.heavy ? unreadLimits.crowded : unreadLimits.most)) return false;
		this.#admitted += weight;
		own.weight += weight;
		own.upTo = this.#admitted;
		this.#connections.set(connection, own);
		return true;
	}
}
