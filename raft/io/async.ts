export interface WaitOptions {
  /** The timeout. If omitted, the wait is unlimited. */
  readonly ms?: number;
  readonly signal: AbortSignal;
}

/**
 * Settles like the promise, or rejects if the signal aborts or `ms` elapse first. The underlying operation is not
 * cancelled.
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
