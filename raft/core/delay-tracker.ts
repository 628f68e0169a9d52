/**
 * A recorded delay decays to zero over a period of (delay × this factor). For example, a delay of 1 tick has no effect
 * after 300 ticks.
 */
const decayFactor = 300;

/**
 * Tracks recent delays of heartbeats and responses. It reports the second-longest delay, because a single long delay
 * may have been a network outage. Works with any time unit.
 */
export class DelayTracker {
  /** The two longest delays, as of the time `#asOf`. Decay since that time has not been subtracted yet. */
  #longest = 0;
  #second = 0;
  #asOf = 0;

  add(delay: number, at: number): void {
    const decay = (at - this.#asOf) / decayFactor;
    this.#longest = Math.max(0, this.#longest - decay);
    this.#second = Math.max(Math.min(delay, this.#longest), this.#second - decay);
    this.#longest = Math.max(delay, this.#longest);
    this.#asOf = at;
  }

  getRecentDelay(now: number): number {
    return Math.max(0, this.#second - (now - this.#asOf) / decayFactor);
  }
}
