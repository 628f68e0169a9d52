import { DelayTracker } from "./delay-tracker.ts";

/**
 * The safety margin. Timeouts are extended so that they tolerate the recently observed delay multiplied by this factor.
 */
const safetyFactor = 5;
/**
 * A silence of more election timeouts than this is an outage. If outages counted as delays, a member whose link once
 * flapped would deny its vote for a long time when the leader fails.
 */
const outageTimeouts = 2;

export interface AdaptiveTimeoutOptions {
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** The maximum factor by which timeouts are extended. A value of 1 disables adaptive timeouts. */
  readonly factorMax: number;
}

/**
 * Extends timeouts based on observed delays. On CPU-starved hosts, heartbeats and responses arrive late. If members
 * treated these delays as failures, they would hold one election after another.
 */
export class AdaptiveTimeout {
  readonly #options: AdaptiveTimeoutOptions;
  readonly #delays = new DelayTracker();
  #contactSource = 0;
  #term = 0;
  #lastContactAt = 0;

  constructor(options: AdaptiveTimeoutOptions) {
    this.#options = options;
  }

  /** Records contact with the leader (on a follower) or with a quorum (on the leader). Times are in ticks. */
  recordContact(source: number, term: number, at: number): void {
    const { electionTicks, heartbeatTicks, factorMax } = this.#options;
    const delay = at - this.#lastContactAt - heartbeatTicks;
    const isFirstContact = source !== this.#contactSource || term !== this.#term;
    this.#contactSource = source;
    this.#term = term;
    this.#lastContactAt = at;
    if (isFirstContact || delay <= 0 || delay > outageTimeouts * electionTicks * this.factor(at)) return;
    // A longer delay would not raise the factor, but would take longer to decay.
    this.#delays.add(Math.min(delay, (electionTicks * factorMax) / safetyFactor), at);
  }

  /** Returns the factor by which heartbeat and response timeouts are extended. The factor is at least 1. */
  factor(now: number): number {
    const { electionTicks, heartbeatTicks, factorMax } = this.#options;
    const waitTicks = heartbeatTicks + safetyFactor * this.#delays.getRecentDelay(now);
    return Math.min(Math.max(waitTicks / electionTicks, 1), factorMax);
  }
}
