export interface WaitOptions {
  /** The timeout. If omitted, the wait is unlimited. */
  readonly ms?: number;
  readonly signal: AbortSignal;
}

/**
 * Returns the promise's result. Rejects early if the signal aborts or the timeout expires. The underlying operation is
 * not cancelled.
 */
export function withDeadline<Value>(promise: Promise<Value>, { ms, signal }: WaitOptions): Promise<Value> {
  return new Promise((resolve, reject) => {
    const onTimeout = (): void => fail(new Error(`timed out after ${ms} ms`));
    const timer = ms === undefined ? undefined : setTimeout(onTimeout, ms);
    const abort = (): void => fail(signal.reason);
    const cleanUp = (): void => {
      clearTimeout(timer);
      signal.removeEventListener("abort", abort);
    };
    const fail = (reason: unknown): void => {
      cleanUp();
      reject(reason instanceof Error ? reason : new Error(String(reason)));
    };
    if (signal.aborted) abort();
    else signal.addEventListener("abort", abort);
    promise.then((value) => {
      cleanUp();
      resolve(value);
    }, fail);
  });
}

/**
 * Returns a promise that rejects in the next event loop iteration. The delay prevents a caller that retries immediately
 * from starving the event loop.
 */
export function rejectInNextIteration(error: unknown): Promise<never> {
  return new Promise((_, reject) => {
    setImmediate(() => reject(error));
  });
}

/** Runs async functions one at a time, in call order. A failure only affects its own caller. */
export class Mutex {
  #last: Promise<unknown> = Promise.resolve();

  run(work: () => Promise<void>): Promise<void> {
    const result = this.#last.then(work);
    this.#last = result.catch(() => undefined);
    return result;
  }
}

/** A set of listeners. `add` returns a function that removes the listener. */
export class Listeners<Value> {
  readonly #listeners = new Set<(value: Value) => void>();

  add(listener: (value: Value) => void): () => void {
    // Wrap the function, so that adding it twice registers two listeners.
    const wrapper = (value: Value): void => listener(value);
    this.#listeners.add(wrapper);
    return () => this.#listeners.delete(wrapper);
  }

  emit(value: Value): void {
    for (const listener of [...this.#listeners]) listener(value);
  }
}
