import type { Clock, Instant } from "../../../base/clock.ts";

/**
 * How far the wall clock may be behind the leader's last recorded time. Beyond this limit, the recorded time is assumed
 * to be wrong, and the wall clock is used instead.
 */
const maxClockLagMs = 24 * 3_600_000;
/** A warning is logged if the wall clock is behind by more than this. */
const clockLagWarningMs = 1_000;

/**
 * The clock that the leader uses for its decisions. It never runs backwards. If the wall clock is set back, or if a new
 * leader's wall clock is behind, this clock runs at half speed until the wall clock catches up. Without this clock,
 * setting the wall clock back by an hour would delay a pending task restart by an hour.
 */
export class LeaderClock {
  readonly #clock: Clock;
  readonly #onWallClockBehind: (ms: number) => void;
  #time: Instant;
  #monotonicAt: number;
  #isWallClockBehind = false;

  /** `atLeast` is the time of the previous leader's last decision. */
  constructor(clock: Clock, atLeast: Instant, onBehind: (ms: number) => void) {
    this.#clock = clock;
    this.#time = atLeast;
    this.#monotonicAt = clock.monotonic();
    this.#onWallClockBehind = onBehind;
  }

  now(): Instant {
    const at = this.#clock.monotonic();
    const halfSpeedTime = this.#time + (at - this.#monotonicAt) / 2;
    const wallTime = this.#clock.now();
    const clockLagMs = halfSpeedTime - wallTime;
    if (clockLagMs > clockLagWarningMs && !this.#isWallClockBehind) this.#onWallClockBehind(Math.round(clockLagMs));
    this.#isWallClockBehind = clockLagMs > clockLagWarningMs;
    this.#time = clockLagMs > 0 && clockLagMs <= maxClockLagMs ? halfSpeedTime : wallTime;
    this.#monotonicAt = at;
    return Math.floor(this.#time);
  }
}
