/** Resolves after `ms`, or rejects with the signal's reason if the signal aborts first. Always clears its timer. */
export function wait(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) return reject(signal.reason);
    const abort = (): void => {
      clearTimeout(timer);
      reject(signal.reason);
    };
    const timer = setTimeout(() => {
      signal.removeEventListener("abort", abort);
      resolve();
    }, ms);
    signal.addEventListener("abort", abort, { once: true });
  });
}

/** Calls `work` in a loop, with a delay after each call, until the signal aborts. */
export async function repeat(work: () => Promise<void>, delayMs: number, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await work();
    await wait(delayMs, signal).catch(() => undefined); // `wait` rejects only if the signal aborts. The loop then ends anyway, so ignore the error.
  }
}
