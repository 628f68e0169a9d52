import type { MonotonicTime } from "./clock.ts";

export interface DebounceLimits {
  /** The delay after a quiet period. */
  readonly firstMs: number;
  readonly maxMs: number;
}

/**
 * Computes how long to batch events before processing them. The delay is short for an isolated event, and doubles while
 * events keep arriving.
 */
export class AdaptiveDebounce {
  readonly #limits: DebounceLimits;
  #lastDelayMs = 0;
  #batchEndsAt: MonotonicTime = Number.NEGATIVE_INFINITY;

  constructor(limits: DebounceLimits) {
    this.#limits = limits;
  }

  /** Call this on the first event of each batch. Returns the delay for that batch. */
  begin(now: MonotonicTime): number {
    const { firstMs, maxMs } = this.#limits;
    const followsQuietPeriod = now - this.#batchEndsAt > maxMs;
    this.#lastDelayMs = followsQuietPeriod ? firstMs : Math.min(this.#lastDelayMs * 2, maxMs);
    this.#batchEndsAt = now + this.#lastDelayMs;
    return this.#lastDelayMs;
  }
}
