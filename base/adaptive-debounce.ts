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
  #lastMs = 0;
  #endsAt: MonotonicTime = Number.NEGATIVE_INFINITY;

  constructor(limits: DebounceLimits) {
    this.#limits = limits;
  }

  /** Call this on the first event of each batch. Returns the delay for that batch. */
  begin(now: MonotonicTime): number {
    const { firstMs, maxMs } = this.#limits;
    const isQuiet = now - this.#endsAt > maxMs;
    this.#lastMs = isQuiet ? firstMs : Math.min(this.#lastMs * 2, maxMs);
    this.#endsAt = now + this.#lastMs;
    return this.#lastMs;
  }
}
