/** Signals that are made when somebody asks for them. */

/** What tells by a signal that it is over. */
export interface Ending {
	readonly signal: AbortSignal;
}

/**
 * Ends when it is told to, or with what is `above` it. Most requests are answered before anybody asks for their signal, and
 * to make and abort one takes longer than to look an object up.
 */
export class LateSignal implements Ending {
	readonly #above: Ending | undefined;
	#own: AbortController | undefined;
	#signal: AbortSignal | undefined;
	#onEnd: (() => void) | undefined;
	#over = false;

	constructor(above?: Ending) {
		this.#above = above;
	}

	get signal(): AbortSignal {
		if (this.#signal === undefined) {
			this.#own = new AbortController();
			if (this.#over) this.#own.abort();
			const { signal } = this.#own;
			this.#signal = this.#above === undefined ? signal : AbortSignal.any([this.#above.signal, signal]);
		}
		return this.#signal;
	}

	/** Calls back once when it is told to end, not when what is above it does. In place of an earlier callback. */
	whenEnded(callback: () => void): void {
		if (this.#over) callback();
		else this.#onEnd = callback;
	}

	end(): void {
		if (this.#over) return;
		this.#over = true;
		this.#onEnd?.();
		this.#own?.abort();
	}
}
