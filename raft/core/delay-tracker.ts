/**
 * A recorded delay decays to zero over time. The decay takes this many times as long as the delay itself. For example,
 * a delay of 1 tick has no effect after 300 ticks.
 */
const decayFactor = 300;

/**
 * Tracks recent delays of heartbeats and responses. It reports the second-longest delay, because a single long delay
 * may have been a network outage. Works with any time unit.
 */
export class DelayTracker {
  /** The longest and second-longest delay as of `#updatedAt`. Decay since that time has not been subtracted. */
  #longestDelay = 0;
  #secondLongestDelay = 0;
  #updatedAt = 0;

  add(delay: number, at: number): void {
    const decay = (at - this.#updatedAt) / decayFactor;
    this.#longestDelay = Math.max(0, this.#longestDelay - decay);
    this.#secondLongestDelay = Math.max(Math.min(delay, this.#longestDelay), this.#secondLongestDelay - decay);
    this.#longestDelay = Math.max(delay, this.#longestDelay);
    this.#updatedAt = at;
  }

  getRecentDelay(now: number): number {
    return Math.max(0, this.#secondLongestDelay - (now - this.#updatedAt) / decayFactor);
  }
}
