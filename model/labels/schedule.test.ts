import { describe, expect, test } from "vitest";
import { getNextRun, parseSchedule, validateSchedule } from "./schedule.ts";

function nextRuns(expression: string, timezone: string, after: string, count: number): readonly string[] {
  const schedule = parseSchedule({ "skein.schedule": expression, "skein.schedule.timezone": timezone });
  if (schedule === undefined) throw new Error("no schedule");
  const times: number[] = [Date.parse(after)];
  for (let run = 0; run < count; run += 1) times.push(getNextRun(schedule, times.at(-1) ?? 0) ?? Number.NaN);
  return times.slice(1).map((time) => new Date(time).toISOString().slice(0, 16));
}

describe("cron steps with a start value", () => {
  test.each([
    ["0/5 * * * *", ["2026-01-01T00:05", "2026-01-01T00:10", "2026-01-01T00:15"]],
    ["7,50/5 * * * *", ["2026-01-01T00:07", "2026-01-01T00:50", "2026-01-01T00:55"]],
    ["10-20/10 3/12 * * *", ["2026-01-01T03:10", "2026-01-01T03:20", "2026-01-01T15:10"]],
    ["0 0 29/2 * ?", ["2026-01-29T00:00", "2026-01-31T00:00", "2026-03-29T00:00"]],
    ["0 0 1 feb/5 *", ["2026-02-01T00:00", "2026-07-01T00:00", "2026-12-01T00:00"]],
    ["0 0 * * MON/2", ["2026-01-02T00:00", "2026-01-05T00:00", "2026-01-07T00:00"]],
    ["0 0 * * 7/2", ["2026-01-04T00:00", "2026-01-11T00:00", "2026-01-18T00:00"]],
  ])("expands a cron step from its start value to the maximum of the field: %s", (expression, expected) => {
    validateSchedule({ "skein.schedule": expression }, true);
    expect(nextRuns(expression, "UTC", "2026-01-01T00:00:00Z", 3)).toEqual(expected);
  });

  test.each(["60/5 * * * *", "0/0 * * * *", "0 0 0/2 * *", "0 0 * * 8/2"])(
    "rejects the invalid cron expression %s",
    (expression) => {
      expect(() => validateSchedule({ "skein.schedule": expression }, true)).toThrow(
        `'${expression}' is not a valid cron`,
      );
    },
  );
});

describe("daylight saving", () => {
  test("runs a job once when a daylight saving change skips its scheduled time", () => {
    expect(nextRuns("30 2 * * *", "Europe/Berlin", "2026-03-27T12:00:00Z", 3)).toEqual([
      "2026-03-28T01:30",
      "2026-03-29T01:00",
      "2026-03-30T00:30",
    ]);
  });

  test("runs a job only once when a daylight saving change repeats its scheduled time", () => {
    expect(nextRuns("30 2 * * *", "Europe/Berlin", "2026-10-23T12:00:00Z", 3)).toEqual([
      "2026-10-24T00:30",
      "2026-10-25T00:30",
      "2026-10-26T01:30",
    ]);
  });

  test("keeps a half-hourly schedule running through both daylight saving changes", () => {
    expect(nextRuns("*/30 * * * *", "Europe/Berlin", "2026-03-29T00:10:00Z", 3)).toEqual([
      "2026-03-29T00:30",
      "2026-03-29T01:00",
      "2026-03-29T01:30",
    ]);
    expect(nextRuns("*/30 * * * *", "America/New_York", "2026-11-01T05:10:00Z", 4)).toEqual([
      "2026-11-01T05:30",
      "2026-11-01T06:00",
      "2026-11-01T06:30",
      "2026-11-01T07:00",
    ]);
  });
});

test("defaults to UTC regardless of the host's time zone", () => {
  expect(parseSchedule({ "skein.schedule": "@daily" })).toMatchObject({ timezone: "UTC" });
  expect(nextRuns("@daily", "UTC", "2026-07-01T00:00:00Z", 1)).toEqual(["2026-07-02T00:00"]);
});

test.each([
  ["0 0 29 2 *", "2028-02-29T00:00"],
  ["@hourly", "2026-01-01T01:00"],
  ["@weekly", "2026-01-04T00:00"],
  ["@monthly", "2026-02-01T00:00"],
  ["@yearly", "2027-01-01T00:00"],
  ["0 9 * * MON-FRI", "2026-01-01T09:00"],
  ["0 0 L * *", "2026-01-31T00:00"],
])("computes the first run times in 2026 for the schedule %s", (expression, next) => {
  expect(nextRuns(expression, "UTC", "2026-01-01T00:00:00Z", 1)).toEqual([next]);
});

test("ignores unrelated labels", () => {
  expect(parseSchedule({ "com.example.schedule": "x", "skein.scheduler": "y" })).toBeUndefined();
});
