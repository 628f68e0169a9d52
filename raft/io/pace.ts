/**
 * Schedules the driver's next iteration. Each iteration costs a write, an fdatasync and a message per follower,
 * regardless of batch size. Under load, the driver runs once per event loop iteration and batches all input. With at
 * most one pending proposal there is nothing to batch, so it runs in a microtask to avoid adding latency at every hop.
 */
export class Pace {
  readonly #turn: () => void;
  readonly #underWay: () => number;
  #immediate: NodeJS.Immediate | undefined;
  #soon = false;
  /** True from a run that `soon` triggered until the next event loop iteration. */
  #wasSoon = false;
  #stopped = false;

  /** `countPending` returns the number of pending proposals. */
  constructor(turn: () => void, underWay: () => number) {
    this.#turn = turn;
    this.#underWay = underWay;
  }

  /** True if at most one proposal is pending on this member. A follower has no pending proposals. */
  get quiet(): boolean {
    return this.#underWay() <= 1;
  }

  /**
   * Requests a run that a caller is waiting for. At most one such run happens per event loop iteration, because a
   * caller that immediately sends its next request could otherwise starve the event loop.
   */
  soon(): void {
    if (this.#stopped || this.#soon || this.#immediate !== undefined) return;
    if (!this.quiet || this.#wasSoon) {
      this.next();
      return;
    }
    this.#soon = true;
    queueMicrotask(() => {
      this.#soon = false;
      this.#wasSoon = true;
      setImmediate(() => {
        this.#wasSoon = false;
      });
      if (!this.#stopped) this.#turn();
    });
  }

  /** Requests a run no later than the next event loop iteration. */
  next(): void {
    if (this.#stopped || this.#soon) return;
    this.#immediate ??= setImmediate(() => {
      this.#immediate = undefined;
      this.#turn();
    });
  }

  stop(): void {
    this.#stopped = true;
    clearImmediate(this.#immediate);
  }
}
