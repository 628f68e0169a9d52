import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { until } from "./until.ts";

/* Uses fake timers, because a hundred polls can take arbitrarily long on a busy host. */
beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("extends the timeout only while there is progress", async () => {
  let polls = 0;
  const poll = async () => {
    polls += 1;
    return polls === 100;
  };
  const about = { what: "the hundredth answer", timeoutMs: 50, everyMs: 1 };
  const answered = until({ ...about, progress: () => polls }, poll);
  await vi.advanceTimersByTimeAsync(99);
  expect(await answered).toBe(true);
  const never = expect(until(about, async () => false)).rejects.toThrow(
    /^timed out after \d+ s waiting for the hundredth answer$/,
  );
  await vi.advanceTimersByTimeAsync(51);
  await never;
});

test("eventually times out even if progress continues", async () => {
  let looks = 0;
  const progress = () => (looks += 1);
  const never = expect(until({ what: "x", timeoutMs: 10, everyMs: 1, progress }, async () => false)).rejects.toThrow(
    "timed out",
  );
  await vi.advanceTimersByTimeAsync(101);
  await never;
});
