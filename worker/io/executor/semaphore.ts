/**
 * Runs at most `count` jobs at once, and queues the rest. A job that runs for a very long time is assumed to be
 * blocked, and no longer counts toward the limit.
 */
export class Semaphore {
  readonly #count: number;
  #freeSlots: number;
  readonly #waiters: (() => void)[] = [];

  constructor(count: number) {
    this.#count = count;
    this.#freeSlots = count;
  }

  get inUse(): number {
    return this.#count - this.#freeSlots;
  }

  async run<Result>(job: () => Promise<Result>): Promise<Result> {
    if (this.#freeSlots > 0) this.#freeSlots -= 1;
    else await new Promise<void>((resolve) => this.#waiters.push(resolve));
    let holdsPermit = true;
    const release = (): void => {
      if (holdsPermit) this.#release();
      holdsPermit = false;
    };
    const timer = setTimeout(release, blockedAfterMs);
    try {
      return await job();
    } finally {
      clearTimeout(timer);
      release();
    }
  }

  #release(): void {
    const next = this.#waiters.shift();
    if (next === undefined) this.#freeSlots += 1;
    else next(); // Passes the permit directly to the next waiting job, so that a newly arriving job cannot take it first.
  }
}

/**
 * A job that takes this long is assumed to be blocked. For example, mounting a volume from a dead server takes minutes.
 */
const blockedAfterMs = 10_000;
