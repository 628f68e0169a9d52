import { DelayTracker } from "../../../raft/core/delay-tracker.ts";

/** Each multiple of this stall duration adds one heartbeat period. */
const stallStepMs = 400;
const factorMax = 5;

/**
 * Measures how short of CPU time the leader is. A worker ends its session if the leader does not respond for two
 * heartbeat periods, and the new TLS handshakes would slow the leader down further. A slow leader therefore asks for a
 * longer period, which extends the timeouts on both sides.
 */
export class Slowness {
  readonly #stalls = new DelayTracker();
  /** The multiplier for the heartbeat period. A single stall, such as a paused virtual machine, does not raise it. */
  factor = 1;

  /** Records how late a periodic timer was. */
  record(lateMs: number, now: number): void {
    // Longer stalls would not raise the factor, but would take longer to decay.
    this.#stalls.add(Math.min(lateMs, stallStepMs * factorMax), now);
    this.factor = Math.min(factorMax, 1 + Math.floor(this.#stalls.getRecentDelay(now) / stallStepMs));
  }
}
