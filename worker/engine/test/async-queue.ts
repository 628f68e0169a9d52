/**
 * An async queue. Producers push values, and consumers iterate over them. The iteration stops when `end` or `fail` is
 * called, or when the signal aborts.
 */
export class AsyncQueue<Value> implements AsyncIterable<Value> {
  readonly #values: Value[] = [];
  readonly #branches = new Set<AsyncQueue<Value>>();
  #done = false;
  #error: Error | undefined;
  #wake: () => void = () => undefined;

  constructor(signal?: AbortSignal) {
    if (signal?.aborted) this.#done = true;
    signal?.addEventListener("abort", () => this.end(), { once: true });
  }

  push(value: Value): void {
    if (this.#done) return;
    this.#values.push(value);
    this.#wake();
    for (const branch of this.#branches) branch.push(value);
  }

  end(): void {
    this.#done = true;
    this.#wake();
    for (const branch of this.#branches) branch.end();
    this.#branches.clear();
  }

  fail(error: Error): void {
    this.#error = error;
    this.end();
  }

  /** Returns a new queue that also receives every value pushed from now on. */
  branch(signal: AbortSignal): AsyncQueue<Value> {
    const branch = new AsyncQueue<Value>(signal);
    if (this.#done) branch.end();
    else this.#branches.add(branch);
    return branch;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Value> {
    while (true) {
      const value = this.#values.shift();
      if (value !== undefined) {
        yield value;
      } else if (this.#done) {
        if (this.#error !== undefined) throw this.#error;
        return;
      } else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    }
  }
}
