/** Half the usual heartbeat period, so that each wait meets one heartbeat. */
const slackMs = 500;

const waiting = new Set<{ readonly dueAt: number; readonly end: () => void }>();

/**
 * Like `wait`, but up to half a second shorter or longer, so that regular work is done while the process is awake anyway. Waking up, with
 * cold caches, is most of what an idle node does.
 */
export function waitAbout(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) return reject(signal.reason);
    const settle = (how: () => void) => (): void => {
      clearTimeout(timer);
      signal.removeEventListener("abort", abort);
      waiting.delete(entry);
      how();
    };
    const abort = settle(() => reject(signal.reason));
    const entry = { dueAt: performance.now() + ms, end: settle(resolve) };
    const timer = setTimeout(entry.end, ms + slackMs);
    signal.addEventListener("abort", abort, { once: true });
    waiting.add(entry);
  });
}

/** Ends the waits of `waitAbout` that are nearly over. To be called by whatever wakes the process regularly. */
export function endDueWaits(): void {
  const until = performance.now() + slackMs;
  for (const { dueAt, end } of waiting) if (dueAt <= until) end();
}
