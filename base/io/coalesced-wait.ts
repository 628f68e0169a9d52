/**
 * A wait may finish this much earlier or later than requested. The value is half the default heartbeat period, so at
 * least one heartbeat falls within the allowed range. The wait can then finish together with that heartbeat, and does
 * not have to wake the process separately.
 */
const toleranceMs = 500;

const pendingWaits = new Set<{ readonly dueAt: number; readonly end: () => void }>();

/**
 * Like `wait`, but may finish up to half a second early or late, so that several periodic jobs can run each time the
 * process wakes up. This saves CPU time, because an idle node spends most of its CPU time on waking up with cold
 * caches.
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
