import { expect, test } from "vitest";
import type { Standby } from "../../../model/volume/standby.ts";
import { getPauseDebtMs, getRefreshDelayMs } from "./status.ts";

const policy = { intervalMs: 60_000, maxPauseMs: 5_000, maxAgeMs: 600_000 };

/** Returns the delay after each refresh. */
function listDelays(pausesMs: readonly number[]): readonly number[] {
  let standby = {} as Standby; // The functions under test read only the fields that are set below.
  let attemptedAt = 0;
  return pausesMs.map((pausedMs) => {
    const result = { attemptedAt, pausedMs };
    standby = { ...standby, ...result, pauseDebtMs: getPauseDebtMs(standby, result) };
    const delayMs = getRefreshDelayMs(policy, standby);
    attemptedAt += delayMs;
    return delayMs;
  });
}

test("keeps the interval after an occasional long pause", () => {
  expect(new Set(listDelays([4_000, 200, 200, 200, 2_300, 200, 2_300, 200]))).toEqual(new Set([60_000]));
});

test("limits repeated pauses to 2% of the time, and returns to the interval when the pauses become short", () => {
  expect(listDelays([...Array.from({ length: 10 }, () => 2_000), 200]).slice(-2)).toEqual([100_000, 60_000]);
});

test("ignores the time since the last refresh when the clock was set back", () => {
  const previous = { attemptedAt: 3_600_000, pauseDebtMs: 500 } as Standby;
  expect(getPauseDebtMs(previous, { attemptedAt: 0, pausedMs: 100 })).toBe(600);
});
