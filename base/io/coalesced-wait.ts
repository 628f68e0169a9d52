/**
 * A wait may finish this much earlier or later than requested. The value is half the default heartbeat period, so a
 * heartbeat always occurs within this tolerance. Finishing the wait during that heartbeat avoids waking the process a
 * second time.
 */
const toleranceMs = 500;

const pendingWaits = new Set<{ readonly dueAt: number; readonly signal: AbortSignal; readonly end: () => void }>();
const watchedSignals = new WeakSet<AbortSignal>();

/**
 * Like `wait`, but may finish up to half a second early or late, so that several periodic jobs can share one wakeup of
 * the process. This saves CPU time: on an idle node, most CPU time is spent on wakeups, because the CPU caches are
 * cold.
 */
export function waitCoalesced(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) return reject(signal.reason);
    const end = (): void => {
      clearTimeout(timer);
      pendingWaits.delete(entry);
      if (signal.aborted) reject(signal.reason);
      else resolve();
    };
    const entry = { dueAt: performance.now() + ms, signal, end };
    const timer = setTimeout(end, ms + toleranceMs);
    pendingWaits.add(entry);
    watchSignal(signal);
  });
}

/** Calls `work` in a loop, with a coalesced wait after each call, until the signal aborts. */
export async function repeat(work: () => Promise<void>, delayMs: number, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await work();
    await waitCoalesced(delayMs, signal).catch(() => undefined); // The wait rejects only when the signal aborts. The loop then ends anyway, so ignore the error.
  }
}

/** All waits of a loop share one listener, because adding and removing a listener costs more than the rest of a wait. */
function watchSignal(signal: AbortSignal): void {
  if (watchedSignals.has(signal)) return;
  watchedSignals.add(signal);
  const endWaits = (): void => {
    for (const entry of pendingWaits) if (entry.signal === signal) entry.end();
  };
  signal.addEventListener("abort", endWaits, { once: true });
}

/** Finishes the coalesced waits that are almost due. Call this from a periodic wakeup, such as the heartbeat. */
export function finishDueWaits(): void {
  const dueCutoff = performance.now() + toleranceMs;
  for (const { dueAt, end } of pendingWaits) if (dueAt <= dueCutoff) end();
}
