const retryMs = 2_000;
const retryMsMax = 60_000;

/**
 * Reads a stream until `signal` aborts, reconnecting whenever it ends. The stream is closed while the tab is hidden,
 * because browsers allow only six connections per server across all tabs.
 */
export async function follow(
  read: (signal: AbortSignal) => Promise<void>,
  onEnd: (error: unknown) => void,
  signal = new AbortController().signal,
): Promise<void> {
  let pauseMs = 0;
  while (!signal.aborted) {
    const turn = new AbortController();
    const open = AbortSignal.any([signal, turn.signal]);
    document.addEventListener("visibilitychange", () => turn.abort(), { signal: open });
    if (document.hidden) await new Promise((resolve) => open.addEventListener("abort", resolve));
    const openedAt = performance.now();
    const error = open.aborted ? undefined : await read(open).catch((reason: unknown) => reason);
    if (open.aborted) continue;
    turn.abort();
    onEnd(error);
    // Back off when a stream ends immediately, such as the log of a task that has exited.
    const isComplete = error === undefined && performance.now() - openedAt < retryMs;
    pauseMs = isComplete ? Math.min(2 * pauseMs + retryMs, retryMsMax) : retryMs;
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}
