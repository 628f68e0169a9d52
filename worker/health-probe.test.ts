import { expect, test } from "vitest";
import { getMonitorEnd, getRecheckFailure, getRecheckTime, recordProbe, restoreProbe } from "./health-probe.ts";

/** Lists the seconds at which a passing check runs again, if the engine's first check passes at `healthyAt`. */
function listRechecks(healthyAt: number, monitorMs = 5_000): readonly number[] {
  const seconds: number[] = [];
  for (let at = 0; ; seconds.push(at / 1_000)) {
    const healthProbe = { at, hasPassed: true };
    const getNext = (now: number) => {
      const health = now < healthyAt * 1_000 ? "starting" : "healthy";
      return getRecheckTime({ item: { monitorMs }, runningAt: 0, healthProbe, container: { health } });
    };
    at = getNext(getNext(at));
    if (!Number.isFinite(at)) return seconds;
  }
}

test("rechecks a task until the engine's first check", () => {
  expect(listRechecks(30)).toEqual([2, 4, 6, 9, 13.5, 20.25]);
});

test.each([
  [5_000, [2, 4]],
  [30_000, [2, 4, 7, 10, 13, 16, 19, 22, 25, 28, 30]],
])("rechecks a task during a monitor period of %i ms, even if the engine's check passes earlier", (ms, seconds) => {
  expect(listRechecks(1, ms)).toEqual(seconds);
});

test("rechecks a task rarely if the interval is a day", () => {
  expect(listRechecks(86_400).length).toBeLessThan(30);
});

/** Runs the rechecks of a new task for up to two minutes. Returns the changes of its result, and its confirmation. */
function listReports(fails: (seconds: number) => boolean, monitorMs: number): readonly string[] {
  let task = { item: { monitorMs }, runningAt: 0, healthProbe: undefined, container: { health: "healthy" } };
  const reports: string[] = [];
  for (let [at, last] = [getRecheckTime(task), "passes"]; at < 120_000; at = getRecheckTime(task)) {
    if (getMonitorEnd(task) < at) break;
    task = { ...task, healthProbe: recordProbe(task, at, !fails(at / 1_000)) };
    const output = getRecheckFailure(task)?.output;
    const result = output === undefined ? "passes" : output.includes("three times") ? "keeps failing" : "fails";
    if (result !== last) reports.push(`${at / 1_000} ${result}`);
    last = result;
  }
  return getMonitorEnd(task) < 120_000 ? [...reports, `${getMonitorEnd(task) / 1_000} confirmed`] : reports;
}

test.each([
  ["one failure", 5_000, (at) => at === 2, ["2 fails", "4 passes", "19 confirmed"]],
  [
    "two failures",
    5_000,
    (at) => at === 2 || at === 6,
    ["2 fails", "4 passes", "6 fails", "24 passes", "23 confirmed"],
  ],
  ["slow flapping", 5_000, (at) => at >= 3 && (at - 3) % 13 < 4, ["4 fails", "8 passes", "16 keeps failing"]],
  ["an outage", 15_000, (at) => at < 9, ["2 fails", "6 keeps failing", "10 passes", "25 confirmed"]],
  ["one failure in a long period", 100_000, (at) => at === 2, ["2 fails", "4 passes", "100 confirmed"]],
  [
    "flapping",
    15_000,
    (at) => at >= 4 && (at - 4) % 11 < 8,
    ["4 fails", "8 keeps failing", "12 passes", "16 keeps failing"],
  ],
])("confirms a task only after its check has passed for 15 s: %s", (_, monitorMs, fails, reports) => {
  expect(listReports(fails, monitorMs)).toEqual(reports);
});

test("confirms a task 15 s after a restart of skeind, because earlier failures are unknown", () => {
  const healthProbe = restoreProbe({ state: "running", isMonitored: true }, 1_000);
  expect(getMonitorEnd({ item: { monitorMs: 5_000 }, runningAt: 1_000, healthProbe })).toBe(16_000);
});
