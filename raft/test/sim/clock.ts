/**
 * A member's monotonic clock, which drifts slightly from the simulation's true time. Both times are in milliseconds.
 */
export class Clock {
  #rate = 1;
  #since = 0;
  #reading = 0;

  read(now: number): number {
    return this.#reading + (now - this.#since) * this.#rate;
  }

  setRate(rate: number, now: number): void {
    this.#reading = this.read(now);
    this.#since = now;
    this.#rate = rate;
  }

  /** Returns the true time, at least 1 ms, that this clock takes to advance by `ms`. */
  trueMs(ms: number): number {
    return Math.max(1, Math.ceil(ms / this.#rate));
  }
}
