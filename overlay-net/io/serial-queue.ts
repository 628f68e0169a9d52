/** Runs jobs sequentially in call order, so that two callers never change the same kernel object concurrently. */
export class SerialQueue {
  #tail: Promise<unknown> = Promise.resolve();
  #jobCount = 0;

  /** True if no job is running or waiting. */
  get isIdle(): boolean {
    return this.#jobCount === 0;
  }

  async run<Result>(job: () => Promise<Result>): Promise<Result> {
    this.#jobCount += 1;
    const result = this.#tail.then(job);
    // The failure is reported to the caller of this job. The next job starts regardless.
    this.#tail = result.catch(() => {});
    try {
      return await result;
    } finally {
      this.#jobCount -= 1;
    }
  }
}
