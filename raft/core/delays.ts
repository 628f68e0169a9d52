/** A recorded delay decays to zero over this many times its own duration. */
const forgetting = 300;

/**
 * Tracks recent delays of heartbeats and responses. It reports the second-longest delay, because a single long delay
 * may have been a network outage. Works with any time unit.
 */
export class Delays {
  /** The two longest delays at the time `#asOf`. They decay from then on. */
  #longest = 0;
  #second = 0;
  #asOf = 0;

  add(delay: number, at: number): void {
    const forgotten = (at - this.#asOf) / forgetting;
    this.#longest = Math.max(0, this.#longest - forgotten);
    this.#second = Math.max(Math.min(delay, this.#longest), this.#second - forgotten);
    this.#longest = Math.max(delay, this.#longest);
    this.#asOf = at;
  }

  lately(now: number): number {
    return Math.max(0, this.#second - (now - this.#asOf) / forgetting);
  }
}
