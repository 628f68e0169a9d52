import type { Clock, Instant, MonotonicTime } from "../../../base/clock.ts";
import type { ClockJump } from "../../../model/cluster/clock-jump.ts";

/** A smaller change of the wall clock is not recorded. */
export const minClockJumpMs = 10 * 60_000;
/** If the wall clock is behind by more than this, it would take too long to catch up. */
const maxClockLagMs = 24 * 3_600_000;
/** How long the leader waits for NTP to correct a wall clock that is far behind. */
const correctionTimeoutMs = 3_600_000;
/** A warning is logged if the wall clock is behind by more than this. */
const clockLagWarningMs = 1_000;

/** A jump of the leader's time, in either direction. */
export interface ClockChange {
  readonly from: Instant;
  readonly to: Instant;
  /** Whether the change undoes a recorded jump, which proves that the times since that jump were wrong. */
  readonly isCorrection: boolean;
}

/**
 * The clock that the leader uses for its decisions. It follows the wall clock forward, and back to before a recorded
 * jump. If the wall clock is behind for another reason, the stored times are more credible:
 * - Up to a day behind, this clock runs at half speed until the wall clock catches up. Otherwise, setting the wall clock
 *   back by an hour would delay a pending task restart by an hour.
 * - Further behind, as after a boot without a clock battery, this clock continues from the stored time for an hour.
 */
export class LeaderClock {
  /** The changes that the cluster state does not reflect yet, oldest first. The leader loop removes them. */
  readonly changes: ClockChange[] = [];
  readonly #clock: Clock;
  readonly #onWallClockBehind: (ms: number) => void;
  readonly #getJumps: () => readonly ClockJump[];
  #time: Instant;
  #monotonicAt: MonotonicTime;
  #isWallClockBehind = false;
  #farBehindSince: MonotonicTime | undefined;

  /** `atLeast` is the time of the previous leader's last decision, or 0. */
  constructor(
    clock: Clock,
    atLeast: Instant,
    onBehind: (ms: number) => void,
    getJumps: () => readonly ClockJump[] = () => [],
  ) {
    this.#clock = clock;
    this.#time = atLeast === 0 ? clock.now() : atLeast;
    this.#monotonicAt = clock.monotonic();
    this.#onWallClockBehind = onBehind;
    this.#getJumps = getJumps;
  }

  /** Whether the last reading ignored a wall clock that is more than a day behind. */
  get ignoresWallClock(): boolean {
    return this.#farBehindSince !== undefined;
  }

  now(): Instant {
    const at = this.#clock.monotonic();
    const elapsedMs = at - this.#monotonicAt;
    const [steadyTime, halfSpeedTime] = [this.#time + elapsedMs, this.#time + elapsedMs / 2];
    const wallTime = this.#clock.now();
    const isCorrection = steadyTime - wallTime >= minClockJumpMs && this.#isBeforeJump(wallTime);
    const isFarBehind = steadyTime - wallTime > maxClockLagMs;
    const farBehindSince = this.#farBehindSince ?? at;
    const follows =
      isCorrection ||
      wallTime - steadyTime >= minClockJumpMs ||
      (isFarBehind && at - farBehindSince >= correctionTimeoutMs);
    if (follows) this.changes.push({ from: Math.floor(steadyTime), to: wallTime, isCorrection });
    this.#time = follows ? wallTime : isFarBehind ? steadyTime : Math.max(halfSpeedTime, wallTime);
    this.#monotonicAt = at;
    this.#farBehindSince = isFarBehind && !follows ? farBehindSince : undefined;
    const lagMs = this.#time - wallTime;
    if (lagMs > clockLagWarningMs && !this.#isWallClockBehind) this.#onWallClockBehind(Math.round(lagMs));
    this.#isWallClockBehind = lagMs > clockLagWarningMs;
    return Math.floor(this.#time);
  }

  /** Whether the time lies in a period that a jump has skipped. */
  #isBeforeJump(time: Instant): boolean {
    const unrecorded = this.changes.map(({ from, to }) => ({ at: to, byMs: to - from }));
    return [...this.#getJumps(), ...unrecorded].some(({ at, byMs }) => time < at && time >= at - byMs - minClockJumpMs);
  }
}
