import { expect, test } from "vitest";
import {
  findExcessPoint,
  findLeastUsefulPoint,
  getHistoryBudget,
  getHistoryVolume,
  hasLostHalf,
  isHourlyPointDue,
  listExpiredPoints,
  maxEventPoints,
  parseHistoryVolume,
  type RestorePoint,
  type RestorePointReason,
} from "./restore-point.ts";

const [minuteMs, hourMs, dayMs, gib] = [60_000, 3_600_000, 86_400_000, 1024 ** 3];

function createPoint(reason: RestorePointReason, at: number, bytes = 1): RestorePoint {
  return { id: `${reason} ${at / minuteMs}`, reason, capturedAt: at, storedAt: at, bytes, image: "", parts: [] };
}

/** Applies the rules as a node does, to a refresh every minute. */
function simulate(days: number, getReason: (now: number) => RestorePointReason): readonly RestorePoint[] {
  let points: readonly RestorePoint[] = [];
  for (let now = 0; now <= days * dayMs; now += minuteMs) {
    const reason = getReason(now);
    if (reason !== "hourly" || isHourlyPointDue(points, now)) points = [...points, createPoint(reason, now)];
    const surplus = [...listExpiredPoints(points, now), findExcessPoint(points)];
    points = points.filter((point) => !surplus.includes(point));
  }
  return points;
}

test("keeps hourly points for a day, and the points of events for a week", () => {
  const points = simulate(9, (now) => (now === dayMs || now === 3 * dayMs ? "deletion" : "hourly"));
  const hours = Array.from({ length: 25 }, (_, hour) => 8 * dayMs + hour * hourMs);
  expect(points.map(({ capturedAt }) => capturedAt)).toEqual([3 * dayMs, ...hours]);
});

test("keeps the points from before three wipes during two days of a crash loop", () => {
  const wipes = [2, 5, 9].map((hour) => hour * hourMs);
  const points = simulate(2, (now) => (wipes.includes(now) ? "deletion" : now > 9 * hourMs ? "restart" : "hourly"));
  expect(points.filter(({ reason }) => reason === "deletion").map(({ capturedAt }) => capturedAt)).toEqual(wipes);
  expect(points).toHaveLength(maxEventPoints);
});

test("gives up hourly points first, then a series of events, then old events, and the newest event last", () => {
  const reasons = {
    0: "restart",
    60: "hourly",
    300: "deletion",
    301: "restart",
    500: "deletion",
    560: "hourly",
  } as const;
  let points = Object.entries(reasons).map(([minute, reason]) => createPoint(reason, Number(minute) * minuteMs));
  const order = points.map(() => {
    const point = findLeastUsefulPoint(points);
    points = points.filter((other) => other !== point);
    return point?.id;
  });
  expect(order).toEqual(["hourly 60", "restart 301", "restart 0", "deletion 300", "hourly 560", "deletion 500"]);
});

test("stores an hourly point after the clock was set back", () => {
  expect(isHourlyPointDue([createPoint("hourly", dayMs)], 0)).toBe(true);
});

test("bases the budget on the size from before a wipe, and leaves half of the available space free", () => {
  const points = [createPoint("deletion", 0, 5 * gib), createPoint("hourly", 1)];
  expect([100, 10].map((available) => getHistoryBudget(points, available * gib) / gib)).toEqual([20, 5]);
  expect(getHistoryBudget(points.slice(1), 100 * gib)).toBe(gib);
});

test.each([
  [{ files: 3, bytes: 100 }, { files: 3, bytes: 50 }, true],
  [{ files: 1_000, bytes: 100 }, { files: 1, bytes: 90 }, true],
  [{ files: 3, bytes: 100 }, { files: 1, bytes: 90 }, false],
  [{ files: 0, bytes: 0 }, { files: 0, bytes: 0 }, false],
])("compares %j with %j", (before, after, expected) => {
  expect(hasLostHalf(before, after)).toBe(expected);
});

test("finds the replica in the name of its volume when the service's name has dots", () => {
  const replica = { service: "shop_db.2", slot: 13 };
  expect(parseHistoryVolume(getHistoryVolume(replica))).toEqual(replica);
});
