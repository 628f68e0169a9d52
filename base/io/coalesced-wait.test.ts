import { getEventListeners } from "node:events";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { finishDueWaits, waitCoalesced } from "./coalesced-wait.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Returns the finish times of consecutive waits in a process that wakes up at the given times. */
async function measureFinishTimes(ms: number, wakes: readonly number[], untilMs: number): Promise<readonly number[]> {
  const [began, stop, ends] = [performance.now(), new AbortController(), [] as number[]];
  for (const at of wakes) setTimeout(finishDueWaits, at);
  const loop = async (): Promise<void> => {
    for (;;) {
      await waitCoalesced(ms, stop.signal);
      ends.push(performance.now() - began);
    }
  };
  const ended = loop();
  await vi.advanceTimersByTimeAsync(untilMs);
  expect(getEventListeners(stop.signal, "abort")).toHaveLength(1);
  stop.abort(new Error("stopped"));
  await expect(ended).rejects.toThrow("stopped");
  expect(vi.getTimerCount()).toBe(0);
  return ends;
}

test("finishes each wait at the same time as a heartbeat", async () => {
  const heartbeats = (first: number) => Array.from({ length: 7 }, (_, beat) => first + beat * 1_002);
  expect(await measureFinishTimes(2_000, heartbeats(300), 7_000)).toEqual([2_304, 4_308, 6_312]);
  expect(await measureFinishTimes(2_000, heartbeats(700), 7_000)).toEqual([1_702, 3_706, 5_710]);
});

test("finishes a wait half a second late when there are no heartbeats", async () => {
  expect(await measureFinishTimes(2_000, [], 6_000)).toEqual([2_500, 5_000]);
});

test("rejects immediately when the signal is already aborted", async () => {
  await expect(waitCoalesced(1, AbortSignal.abort(new Error("stopped")))).rejects.toThrow("stopped");
});
