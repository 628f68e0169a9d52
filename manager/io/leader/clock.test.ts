import { beforeEach, expect, test } from "vitest";
import { LeaderClock } from "./clock.ts";

const hour = 3_600_000;
let [wall, elapsed] = [0, 0];
let behind: number[];
const clock = { now: () => wall, monotonic: () => elapsed };

beforeEach(() => {
  [wall, elapsed, behind] = [100 * hour, 0, []];
});

/** Advances both the monotonic clock and the wall clock. */
function pass(ms: number): void {
  wall += ms;
  elapsed += ms;
}

test("follows the wall clock when it jumps forward", () => {
  const time = new LeaderClock(clock, 0, (ms) => behind.push(ms));
  expect(time.now()).toBe(wall);
  wall += hour;
  expect(time.now()).toBe(wall);
  expect(behind).toEqual([]);
});

test("runs at half speed after the wall clock is set back", () => {
  const time = new LeaderClock(clock, 0, (ms) => behind.push(ms));
  const before = time.now();
  wall -= hour;
  pass(10_000);
  expect(time.now()).toBe(before + 5_000);
  pass(hour);
  expect(time.now()).toBe(before + 5_000 + hour / 2);
  pass(hour);
  expect(time.now()).toBe(wall);
  expect(behind).toEqual([hour - 5_000]);
});

test("starts from the previous leader's time", () => {
  const time = new LeaderClock(clock, wall + 60_000, (ms) => behind.push(ms));
  expect(time.now()).toBe(wall + 60_000);
  expect(behind).toEqual([60_000]);
});

test("continues from the stored time for an hour when the wall clock is more than a day behind", () => {
  const stored = wall + 25 * hour;
  const time = new LeaderClock(clock, stored, (ms) => behind.push(ms));
  expect(time.now()).toBe(stored);
  pass(hour - 1);
  expect([time.now(), time.changes]).toEqual([stored + hour - 1, []]);
  pass(1);
  expect(time.now()).toBe(wall);
  expect(time.changes).toEqual([{ from: stored + hour, to: wall, isCorrection: false }]);
  expect(behind).toEqual([25 * hour]);
});

test("reports no change when a wall clock that was behind is corrected", () => {
  const time = new LeaderClock(clock, wall, () => undefined);
  wall -= 90 * hour;
  time.now();
  pass(15_000);
  wall += 90 * hour;
  expect([time.now(), time.changes]).toEqual([wall, []]);
});

test("reports the time since the previous leader's last decision as a jump", () => {
  const time = new LeaderClock(clock, wall - hour, () => undefined);
  expect([time.now(), time.changes]).toEqual([wall, [{ from: wall - hour, to: wall, isCorrection: false }]]);
});

test("follows the wall clock at once when it returns to before a recorded jump", () => {
  const jumps = [{ at: wall + 1_000 * hour, byMs: 1_001 * hour }];
  const time = new LeaderClock(
    clock,
    wall + 1_000 * hour,
    () => undefined,
    () => jumps,
  );
  expect([time.now(), time.changes]).toEqual([wall, [{ from: wall + 1_000 * hour, to: wall, isCorrection: true }]]);
});
