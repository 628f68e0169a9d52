import type { MonotonicTime } from "./clock.ts";

export interface PauseLimits {
  /** After a time without news. */
  readonly firstMs: number;
  readonly mostMs: number;
}

/**
 * How long to collect news before they are passed on together: shortly for single ones, and twice as long each time while more keep coming.
 */
export class RisingPause {
  readonly #limits: PauseLimits;
  #lastMs = 0;
  #endsAt: MonotonicTime = Number.NEGATIVE_INFINITY;

  constructor(limits: PauseLimits) {
    this.#limits = limits;
  }

  /** To be called with the first news after each pause. Returns how long the next one is. */
  begin(now: MonotonicTime): number {
    const { firstMs, mostMs } = this.#limits;
    const isCalm = now - this.#endsAt > mostMs;
    this.#lastMs = isCalm ? firstMs : Math.min(this.#lastMs * 2, mostMs);
    this.#endsAt = now + this.#lastMs;
    return this.#lastMs;
  }
}
