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

test("resets to the wall clock when the leader's clock is more than a day ahead", () => {
  const time = new LeaderClock(clock, wall + 25 * hour, (ms) => behind.push(ms));
  expect(time.now()).toBe(wall);
  expect(behind).toEqual([25 * hour]);
});
