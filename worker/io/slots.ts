/**
 * Runs at most `count` jobs at once; the others queue. A job that takes very long is only waiting for something, so it
 * gives its slot to the next.
 */
export class Slots {
  readonly #count: number;
  #free: number;
  readonly #waiting: (() => void)[] = [];

  constructor(count: number) {
    this.#count = count;
    this.#free = count;
  }

  get taken(): number {
    return this.#count - this.#free;
  }

  async run<Result>(job: () => Promise<Result>): Promise<Result> {
    if (this.#free > 0) this.#free -= 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    let isHeld = true;
    const release = (): void => {
      if (isHeld) this.#release();
      isHeld = false;
    };
    const timer = setTimeout(release, longMs);
    try {
      return await job();
    } finally {
      clearTimeout(timer);
      release();
    }
  }

  #release(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#free += 1;
    else next(); // The slot is passed on directly, so that no other job can take it.
  }
}

/** A job that takes this long does not keep the machine busy: a volume whose server is dead takes minutes. */
const longMs = 10_000;
