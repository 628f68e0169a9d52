interface TimeoutOptions {
  /**
   * Set if the work's result still uses the signal, such as a response whose body is read later. `outer` then keeps a
   * listener, so it must not live much longer than that result.
   */
  readonly outlivesWork?: boolean;
}

/**
 * Calls `work` with a signal that aborts when `outer` aborts. The signal also aborts with a TimeoutError after `ms`.
 * Unlike AbortSignal.timeout, this function clears the timer when the work finishes. Otherwise, thousands of calls per
 * second would leave many pending timers.
 */
export async function withTimeout<Result>(
  ms: number,
  outer: AbortSignal,
  work: (signal: AbortSignal) => Promise<Result>,
  { outlivesWork = false }: TimeoutOptions = {},
): Promise<Result> {
  const timeoutController = new AbortController();
  const abort = (): void => timeoutController.abort(outer.reason);
  if (outer.aborted) abort();
  else outer.addEventListener("abort", abort, { once: true });
  const timer = setTimeout(
    () => timeoutController.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError")),
    ms,
  );
  try {
    return await work(timeoutController.signal);
  } finally {
    clearTimeout(timer);
    if (!outlivesWork) outer.removeEventListener("abort", abort);
  }
}
