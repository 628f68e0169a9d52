/** Runs work with the same key in sequence, and work with different keys in parallel. */
export class KeyedQueue {
  readonly #tails = new Map<string, Promise<void>>();

  /** Skips the work if the signal has aborted while the work was queued. */
  run<Result>(key: string, signal: AbortSignal, work: () => Promise<Result>): Promise<Result> {
    const result = (this.#tails.get(key) ?? Promise.resolve()).then(() => {
      signal.throwIfAborted();
      return work();
    });
    const release = (): void => void (this.#tails.get(key) === tail && this.#tails.delete(key));
    const tail: Promise<void> = result.then(release, release);
    this.#tails.set(key, tail);
    return result;
  }

  /** Whether work with this key is running or queued. */
  has(key: string): boolean {
    return this.#tails.has(key);
  }

  /** Resolves when the work that is queued now has ended. */
  async idle(): Promise<void> {
    await Promise.all(this.#tails.values());
  }
}
