import { expect, test } from "vitest";
import { getConfirmedTime, getDeletionTime } from "./clock-jump.ts";

const [hour, day] = [3_600_000, 86_400_000];
/** The clock jumped from day 100 to day 1100. */
const cluster = { clockJumps: [{ at: 1_100 * day, byMs: 1_000 * day }] };

test("postpones a deadline that a jump has skipped by its remaining time, and by at most a day", () => {
  expect(getDeletionTime(cluster, 100 * day + hour)).toBe(1_100 * day + hour);
  expect(getDeletionTime(cluster, 107 * day)).toBe(1_101 * day);
});

test("keeps a deadline from before the jump, from long after it, or of a period that began after it", () => {
  expect(getDeletionTime(cluster, 99 * day)).toBe(99 * day);
  expect(getDeletionTime(cluster, 1_200 * day)).toBe(1_200 * day);
  expect(getDeletionTime(cluster, 1_100 * day + hour, 1_100 * day)).toBe(1_100 * day + hour);
});

test("does not let a second jump confirm the first", () => {
  const twice = { clockJumps: [...cluster.clockJumps, { at: 2_000 * day + hour, byMs: 900 * day }] };
  expect(getDeletionTime(twice, 107 * day)).toBe(2_001 * day);
  expect(getConfirmedTime(twice, 2_000 * day + 2 * hour)).toBe(100 * day + 2 * hour);
});

test("confirms a jump after a day", () => {
  expect(getConfirmedTime(cluster, 1_101 * day - 1)).toBe(101 * day - 1);
  expect(getConfirmedTime(cluster, 1_101 * day)).toBe(1_101 * day);
});
