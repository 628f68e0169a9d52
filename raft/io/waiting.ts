export interface Patience {
  /** The timeout. If omitted, the wait is unlimited. */
  readonly ms?: number;
  readonly signal: AbortSignal;
}

/**
 * Settles like the promise, or rejects if the signal aborts or `ms` elapse first. The underlying operation is not
 * cancelled.
 */
export function patient<Value>(promise: Promise<Value>, { ms, signal }: Patience): Promise<Value> {
  return new Promise((resolve, reject) => {
    const silence = (): void => fail(new Error(`timed out after ${ms} ms`));
    const timer = ms === undefined ? undefined : setTimeout(silence, ms);
    const abort = (): void => fail(signal.reason);
    const leave = (): void => {
      clearTimeout(timer);
      signal.removeEventListener("abort", abort);
    };
    const fail = (reason: unknown): void => {
      leave();
      reject(reason instanceof Error ? reason : new Error(String(reason)));
    };
    if (signal.aborted) abort();
    else signal.addEventListener("abort", abort);
    promise.then((value) => {
      leave();
      resolve(value);
    }, fail);
  });
}
