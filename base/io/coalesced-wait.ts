/**
 * A wait may finish this much earlier or later than requested. The value is half the default heartbeat period, so a
 * heartbeat always occurs within this tolerance. Finishing the wait during that heartbeat avoids waking the process a
 * second time.
 */
const toleranceMs = 500;

const pendingWaits = new Set<{ readonly dueAt: number; readonly end: () => void }>();

/**
 * Like `wait`, but may finish up to half a second early or late, so that several periodic jobs can share one wakeup of
 * the process. This saves CPU time: on an idle node, most CPU time is spent on wakeups, because the CPU caches are
 * cold.
 */
export function waitCoalesced(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) return reject(signal.reason);
    const settle = (callback: () => void) => (): void => {
      clearTimeout(timer);
      signal.removeEventListener("abort", abort);
      pendingWaits.delete(entry);
      callback();
    };
    const abort = settle(() => reject(signal.reason));
    const entry = { dueAt: performance.now() + ms, end: settle(resolve) };
    const timer = setTimeout(entry.end, ms + toleranceMs);
    signal.addEventListener("abort", abort, { once: true });
    pendingWaits.add(entry);
  });
}

/** Finishes the coalesced waits that are almost due. Call this from a periodic wakeup, such as the heartbeat. */
export function finishDueWaits(): void {
  const dueCutoff = performance.now() + toleranceMs;
  for (const { dueAt, end } of pendingWaits) if (dueAt <= dueCutoff) end();
}
