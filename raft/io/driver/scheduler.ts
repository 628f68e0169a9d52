/**
 * Schedules the driver's next iteration. Each iteration has a fixed cost: a write, an fdatasync and one message per
 * follower. Under load, the driver therefore batches all input and runs once per event loop iteration. If at most one
 * proposal is pending, there is nothing to batch, so the driver runs in a microtask to reduce latency.
 */
export class IterationScheduler {
  readonly #runIteration: () => void;
  readonly #countPending: () => number;
  #immediate: NodeJS.Immediate | undefined;
  #isMicrotaskQueued = false;
  /** True if `scheduleSoon` has already run the driver in the current event loop iteration. */
  #ranInMicrotask = false;
  #stopped = false;

  /** `countPending` returns the number of pending proposals. */
  constructor(runIteration: () => void, countPending: () => number) {
    this.#runIteration = runIteration;
    this.#countPending = countPending;
  }

  /** True if at most one proposal is pending on this member. A follower has no pending proposals. */
  get hasAtMostOnePending(): boolean {
    return this.#countPending() <= 1;
  }

  /**
   * Runs the driver as soon as possible, because a caller is waiting. At most one run per event loop iteration is
   * scheduled as a microtask. Without that limit, a caller that immediately sends its next request could starve the
   * event loop.
   */
  scheduleSoon(): void {
    if (this.#stopped || this.#isMicrotaskQueued || this.#immediate !== undefined) return;
    if (!this.hasAtMostOnePending || this.#ranInMicrotask) {
      this.scheduleNext();
      return;
    }
    this.#isMicrotaskQueued = true;
    queueMicrotask(() => {
      this.#isMicrotaskQueued = false;
      this.#ranInMicrotask = true;
      setImmediate(() => {
        this.#ranInMicrotask = false;
      });
      if (!this.#stopped) this.#runIteration();
    });
  }

  /** Runs the driver in the next event loop iteration at the latest. */
  scheduleNext(): void {
    if (this.#stopped || this.#isMicrotaskQueued) return;
    this.#immediate ??= setImmediate(() => {
      this.#immediate = undefined;
      this.#runIteration();
    });
  }

  stop(): void {
    this.#stopped = true;
    clearImmediate(this.#immediate);
  }
}
