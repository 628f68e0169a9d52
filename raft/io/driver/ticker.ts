export interface TickerOptions {
  readonly tickMs: number;
  readonly tick: () => void;
  /**
   * Returns the number of ticks to process in one timer callback. Batching helps because waking up an idle process
   * costs more than the ticks themselves.
   */
  readonly getBatchSize: () => number;
}

/**
 * Calls `tick` at a steady rate. If the event loop was blocked, most of the missed ticks are dropped. Running them all
 * would trigger an election before this member has read the waiting messages, even if the leader is healthy.
 */
export class Ticker {
  readonly #options: TickerOptions;
  #timer: NodeJS.Timeout | undefined;
  #stopped = false;

  constructor(options: TickerOptions) {
    this.#options = options;
    this.#wait(performance.now());
  }

  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
  }

  /** `last` is the time at which the previous tick was due. */
  #wait(last: number): void {
    const { tickMs, tick, getBatchSize } = this.#options;
    const ticks = getBatchSize();
    const dueAt = last + ticks * tickMs;
    this.#timer = setTimeout(
      () => {
        const now = performance.now();
        // If exactly one tick was missed, run it late. If more ticks were missed, drop them.
        const missedTicks = Math.floor((now - dueAt) / tickMs);
        for (let count = missedTicks === 1 ? -1 : 0; count < ticks; count += 1) tick();
        if (this.#stopped) return;
        this.#wait(missedTicks > 1 ? now : dueAt + Math.max(0, missedTicks) * tickMs);
      },
      Math.max(0, dueAt - performance.now()),
    );
  }
}
