import { readdir, readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";

interface HangWatchdogOptions {
  /** How long the processes may be idle instead of responding. */
  readonly timeoutMs?: number | undefined;
  listPids(): Promise<readonly number[]>;
  onHang(pids: readonly number[]): Promise<void> | void;
}

/** Only idle time counts, so this can be short without killing a proxy that is merely slow. */
const defaultTimeoutMs = 8_000;
const sampleIntervalMs = 250;

/**
 * Waits for a response from some processes, and calls `onHang` if they hang.
 *
 * A timeout alone would also kill a proxy on an overloaded host, and drop its connections at the worst time. A process
 * that is only slow has a thread that is runnable or waits for the disk, so only the time without such a thread counts.
 * That time is measured in samples, so a pause of `skeind` or of the whole host does not count either. HAProxy's own
 * watchdog handles endless loops.
 */
export async function watchForHang<Result>(
  response: Promise<Result>,
  { timeoutMs = defaultTimeoutMs, listPids, onHang }: HangWatchdogOptions,
): Promise<Result> {
  let isSettled = false;
  let handling: Promise<void> | void;
  const watch = async (): Promise<Result> => {
    for (let idleMs = 0; ; ) {
      await sleep(sampleIntervalMs, undefined, { ref: false });
      if (isSettled) return await response;
      const pids = await listPids();
      if (pids.length > 0 && (await Promise.all(pids.map(isIdle))).every(Boolean)) idleMs += sampleIntervalMs;
      if (isSettled || idleMs < timeoutMs) continue;
      handling = onHang(pids);
      await handling;
      return await response;
    }
  };
  return await Promise.race([response, watch()]).finally(() => {
    isSettled = true;
    return handling;
  });
}

/** Whether every thread is sleeping or stopped. The result is false if the state cannot be read. */
async function isIdle(pid: number): Promise<boolean> {
  try {
    const threads = await readdir(`/proc/${pid}/task`);
    const stats = await Promise.all(threads.map((thread) => readFile(`/proc/${pid}/task/${thread}/stat`, "utf8")));
    return stats.every((stat) => /\) [STt] [^)]*$/.test(stat));
  } catch {
    return false;
  }
}
