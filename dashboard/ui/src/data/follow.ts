const retryMs = 2_000;
const maxRetryMs = 60_000;

/**
 * Reads a stream until `signal` aborts, reconnecting whenever it ends. The stream is closed while the tab is hidden,
 * because browsers allow only six connections per server across all tabs.
 */
export async function followStream(
  read: (signal: AbortSignal) => Promise<void>,
  onEnd: (error: unknown) => void,
  signal = new AbortController().signal,
): Promise<void> {
  let delayMs = 0;
  while (!signal.aborted) {
    const attempt = new AbortController();
    const attemptSignal = AbortSignal.any([signal, attempt.signal]);
    document.addEventListener("visibilitychange", () => attempt.abort(), { signal: attemptSignal });
    if (document.hidden) await new Promise((resolve) => attemptSignal.addEventListener("abort", resolve));
    const openedAt = performance.now();
    const error = attemptSignal.aborted ? undefined : await read(attemptSignal).catch((reason: unknown) => reason);
    if (attemptSignal.aborted) continue;
    attempt.abort();
    onEnd(error);
    // Back off when a stream ends immediately, such as the log of a task that has exited.
    const isComplete = error === undefined && performance.now() - openedAt < retryMs;
    delayMs = isComplete ? Math.min(2 * delayMs + retryMs, maxRetryMs) : retryMs;
    await new Promise((resolve) => setTimeout(resolve, delayMs));
  }
}
