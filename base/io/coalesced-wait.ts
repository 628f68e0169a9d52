/**
 * How early or late a wait may finish. This is half the default heartbeat period, so at least one heartbeat occurs
 * within the allowed range. The wait then finishes when the process wakes up for that heartbeat, and needs no wakeup of
 * its own.
 */
const toleranceMs = 500;

const pendingWaits = new Set<{ readonly dueAt: number; readonly end: () => void }>();

/**
 * Like `wait`, but may finish up to half a second early or late, so that several periodic jobs can run in one wakeup of
 * the process. This saves CPU time on an idle node, where waking up with cold caches is the main cost.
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
