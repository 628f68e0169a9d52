import { wait } from "./wait.ts";

/** Calls `work` in a loop, with a delay after each call, until the signal aborts. */
export async function repeat(work: () => Promise<void>, delayMs: number, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await work();
    await wait(delayMs, signal).catch(() => undefined); // An abort just stops the loop.
  }
}
