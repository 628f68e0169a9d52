/**
 * A recorded delay decays to zero after this many times its own duration. For example, a delay of 1 tick is forgotten
 * after 300 ticks.
 */
const decayFactor = 300;

/**
 * Tracks recent delays of heartbeats and responses. It reports the second-longest delay, because a single long delay
 * may have been a network outage. Works with any time unit.
 */
export class DelayTracker {
  /** The two longest delays at the time `#asOf`. They decay from then on. */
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
