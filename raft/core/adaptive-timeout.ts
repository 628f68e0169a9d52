import { DelayTracker } from "./delay-tracker.ts";

/**
 * The safety margin. Timeouts are extended so that they tolerate the recently observed delay multiplied by this factor.
 */
const safetyFactor = 5;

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
    const delay = at - this.#lastContactAt - this.#options.heartbeatTicks;
    const isFirstContact = source !== this.#contactSource || term !== this.#term;
    this.#contactSource = source;
    this.#term = term;
    this.#lastContactAt = at;
    if (!isFirstContact && delay > 0) this.#delays.add(delay, at);
  }

  /** Returns the factor by which heartbeat and response timeouts are extended. The factor is at least 1. */
  factor(now: number): number {
    const { electionTicks, heartbeatTicks, factorMax } = this.#options;
    const waitTicks = heartbeatTicks + safetyFactor * this.#delays.getRecentDelay(now);
    return Math.min(Math.max(waitTicks / electionTicks, 1), factorMax);
  }
}
