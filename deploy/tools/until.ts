import { realClock } from "../../base/io/real.ts";
import { wait } from "../../base/io/wait.ts";

export interface PollOptions {
  /** A description of the awaited condition. It is appended to the message "timed out after 60 s waiting for …". */
  readonly what: string;
  readonly timeoutMs: number;
  readonly everyMs?: number;
  /**
   * Returns a value that represents the current progress. The timeout restarts whenever this value changes, because the
   * host may be slow or busy. The total wait is at most ten times the timeout.
   */
  readonly progress?: () => string | number;
}

const maxTimeoutMultiplier = 10;

/**
 * Polls until the result is neither undefined nor false, and returns it. Rejects after `timeoutMs` without progress.
 */
export async function until<Result>(
  { what, timeoutMs, everyMs = 50, progress = () => "" }: PollOptions,
  poll: () => Promise<Result | undefined | false>,
): Promise<Result> {
  const startedAt = realClock.monotonic();
  let last = { at: startedAt, progress: progress() };
  for (;;) {
    const result = await poll();
    if (result !== undefined && result !== false) return result;
    const now = { at: realClock.monotonic(), progress: progress() };
    if (now.progress !== last.progress) last = now;
    const hasTimedOut = now.at - last.at > timeoutMs || now.at - startedAt > maxTimeoutMultiplier * timeoutMs;
    if (hasTimedOut)
      throw new Error(`timed out after ${Math.round((now.at - startedAt) / 1_000)} s waiting for ${what}`);
    await wait(everyMs, new AbortController().signal);
  }
}
