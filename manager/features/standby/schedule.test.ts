import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { describeStandby } from "../../../client/standby.ts";
import type { Standby } from "../../../model/volume/standby.ts";
import type { ReadBackend } from "../../api/backend.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { describeStandbys } from "./api/convert.ts";
import { renderMetrics } from "./api/metrics.ts";
import { countFailedPause, describeOverrun, getRefreshDelayMs, getScheduleState, predictOverrun } from "./schedule.ts";
import { listSpecWarnings } from "./spec-warnings.ts";
import { findStandbyProblems } from "./status.ts";
import { createCluster } from "./test/cluster.ts";

const policy = { intervalMs: 10_000, maxPauseMs: 5_000, maxAgeMs: 600_000, mode: "pause" } as const;
const failed = { error: "overrun", attemptedAt: 1 } as Standby; // The functions under test read only these fields.

/** Returns what the user sees after a refresh with this result, if the next deploy has these labels. */
function report(result: object, labels: Readonly<Record<string, string>> = {}, ageMs = 0) {
  const cluster = createCluster();
  const { state, service, leader } = cluster;
  cluster.refresh({ attemptedAt: leader.now, capturedAt: leader.now, ...result });
  leader.now += ageMs;
  const spec = { ...service.spec, Labels: { ...service.spec.Labels, ...labels } };
  return {
    explain: describeStandby(assertPresent(describeStandbys(state, service, leader.now)[0], "the status")),
    alerts: cluster.problems().map(({ title, cause }) => `${title}: ${cause}`),
    deploy: listSpecWarnings(state, spec, service.id, leader.now),
  };
}

test.each([
  [{ pauseDebtMs: 7_500 }, /lose up to 4 minutes of writes.*every 3m45s instead of every 1m, because pauses/],
  [{ durationsMs: [1_000, 150_000, 160_000] }, /lose up to 5 minutes of writes.*every 2m30s .*takes that long/],
])("says everywhere how much a failover loses after %j", (result, pattern) => {
  const text = expect.stringMatching(pattern);
  expect(report(result)).toEqual({ explain: text, alerts: [text], deploy: [text] });
  expect(report(result, { "skein.standby": "5m" }).deploy).toEqual([]);
});

test("says everywhere that a failover loses more when a slow copy is also late", () => {
  const text = expect.stringContaining("can lose up to 7 minutes of writes");
  expect(report({ pauseDebtMs: 7_500 }, {}, 420_000)).toEqual({ explain: text, alerts: [text], deploy: [text] });
});

test("dates the alert about a slowdown from the first slow refresh", () => {
  const cluster = createCluster();
  const minute = { ...policy, intervalMs: 60_000 };
  const refresh = (pausedMs: number): number => {
    cluster.leader.now += 300_000;
    const result = { attemptedAt: cluster.leader.now, capturedAt: cluster.leader.now, pausedMs };
    cluster.refresh({ ...result, ...getScheduleState(minute, cluster.active(), result) });
    return result.attemptedAt;
  };
  for (let round = 0; round < 2; round += 1) {
    refresh(0);
    const [since] = [refresh(6_000), refresh(6_000)];
    expect(cluster.problems()).toMatchObject([{ level: "warning", since }]);
  }
});

test.each([{ pauseDebtMs: 5_000 }, { durationsMs: [900_000, 900_000] }, { durationsMs: [1_000, 1_000, 900_000] }])(
  "does not report a slightly longer interval, the first copies, or one slow refresh: %j",
  (result) => expect(report(result)).toMatchObject({ alerts: [], deploy: [] }),
);

test.each([
  [{}, 90_000, /old; refreshed every (1m|60s)$/],
  [{}, 240_000, /old; a failover would lose up to 4 minutes of writes, because the next refresh has not finished yet$/],
  [{ pauseDebtMs: 7_500 }, 420_000, /old; a failover can lose up to 7 minutes of writes; refreshes are less frequent/],
  [{ error: "no space" }, 90_000, /old; no space$/],
  [{ error: "no space" }, 240_000, /4 minutes of writes, because the last refresh has failed; no space$/],
])("states no interval or loss that the copy's age contradicts, with %j after %i ms", (result, ageMs, pattern) => {
  const cluster = createCluster();
  const { state, service, leader } = cluster;
  const capturedAt = leader.now;
  cluster.refresh({ capturedAt });
  cluster.refresh({ attemptedAt: capturedAt + 1, ...result });
  expect(describeStandby(describeStandbys(state, service, capturedAt + ageMs)[0])).toMatch(pattern);
});

test("raises the level of the alert about a slow copy when the copy is too old or no longer refreshed", () => {
  const cluster = createCluster();
  const { state, service, leader } = cluster;
  const listLevels = (afterMs: number) =>
    findStandbyProblems(state, service, leader.now + afterMs).map(({ level }) => level);
  cluster.refresh({ capturedAt: leader.now, pauseDebtMs: 7_500 });
  expect([listLevels(0), listLevels(601_000)]).toEqual([["warning"], ["error"]]);
  cluster.refresh({ attemptedAt: leader.now + 1, error: "overrun", overrun: countFailedPause(policy, failed) });
  expect(listLevels(0)).toEqual(["error"]);
});

test("keeps reporting a slowdown until the requested interval is kept, or changed", () => {
  const cluster = createCluster();
  const minute = { ...policy, intervalMs: 60_000 };
  let attemptedAt = cluster.leader.now;
  const isReported = [4_500, 2_600, 1_500, 2_600, 1_300, 900, 1_500].map((pausedMs) => {
    const result = { attemptedAt, capturedAt: attemptedAt, pausedMs };
    cluster.refresh({ ...result, ...getScheduleState(minute, cluster.active(), result) });
    attemptedAt += getRefreshDelayMs(minute, cluster.active());
    return cluster.problems().length > 0;
  });
  expect(isReported).toEqual([false, true, true, true, true, false, false]);
  const slow = { pauseDebtMs: 5_000, missedIntervalMs: 60_000 };
  expect(report(slow).deploy).toHaveLength(1);
  expect(report(slow, { "skein.standby": "90s" }).deploy).toEqual([]);
});

test("dates the alert about stopped refreshes from the last copy", () => {
  const cluster = createCluster();
  cluster.leader.now += 60_000;
  const since = cluster.leader.now;
  cluster.refresh({ capturedAt: since });
  cluster.refresh({ attemptedAt: since + 1, error: "overrun", overrun: countFailedPause(policy, failed) });
  const cause = `a failover loses the writes since ${new Date(since).toISOString()}; overrun`;
  expect(cluster.problems()).toMatchObject([{ since, cause }]);
});

test("reports the age of the previous copy while a copy is made on another node", () => {
  const cluster = createCluster();
  cluster.refresh();
  const { id, to } = cluster.active();
  cluster.setStatus(to, "down");
  cluster.leader.now += 400_000;
  cluster.plan();
  expect(cluster.active().id).not.toBe(id);
  const [status] = describeStandbys(cluster.state, cluster.service, cluster.leader.now);
  expect(status.Slowdown?.Message).toContain("7 minutes");
});

test("reports an error while the copy is unusable, and until a raised limit has led to a refresh", () => {
  const cluster = createCluster();
  cluster.refresh({ error: "overrun", overrun: { maxPauseMs: 1_000, neededMs: 2_000, failedPauses: 0 } });
  expect(cluster.problems()).toMatchObject([{ level: "error" }]);
  cluster.refresh();
  expect(cluster.problems()).toEqual([]);
  const pinned = createCluster();
  pinned.update("constraint=node.hostname==w1");
  pinned.refresh();
  expect(pinned.problems()).toMatchObject([{ level: "error", title: "The standby copy of db cannot be used" }]);
});

test("no longer names a pause limit that the user has raised", () => {
  const explain = (maxPauseMs: number): string => {
    const overrun = { maxPauseMs, neededMs: 9_000, failedPauses: 0 };
    return report({ capturedAt: undefined, overrun, error: describeOverrun(overrun) }).explain;
  };
  expect(explain(5_000)).toContain("exceeds skein.standby.max-pause (5s)");
  expect(explain(1_000)).toMatch(/copy; the first refresh with the new settings has not finished yet$/);
});

test("exports whether an alert about the copy is due", () => {
  const cluster = createCluster();
  cluster.refresh();
  const render = (afterMs: number) =>
    renderMetrics({ view: () => cluster.state, now: () => cluster.leader.now + afterMs } as unknown as ReadBackend);
  expect(render(0)).toContain('skein_standby_degraded{service="db",slot="1"} 0');
  expect(render(601_000)).toContain('skein_standby_degraded{service="db",slot="1"} 1');
});

test("retries after an aborted pause as after a skipped pause, until the user changes the policy", () => {
  let standby = failed;
  const delays = [1, 2, 3, 4].map(() => {
    standby = { ...standby, overrun: countFailedPause(policy, standby) };
    return getRefreshDelayMs(policy, standby);
  });
  expect(delays).toEqual([30_000, 120_000, 250_000, 250_000]);
  expect(getRefreshDelayMs({ ...policy, maxPauseMs: 6_000 }, standby)).toBe(10_000);
  expect(getRefreshDelayMs({ ...policy, mode: "live" }, { ...standby, pauseDebtMs: 60_000 })).toBe(10_000);
});

test("counts aborted pauses toward the 2% of the time", () => {
  let standby = failed;
  let attemptedAt = 0;
  for (let round = 0; round < 100; round += 1) {
    const result = { attemptedAt, pausedMs: policy.maxPauseMs, overrun: countFailedPause(policy, standby) };
    standby = { ...standby, ...result, ...getScheduleState(policy, standby, result) };
    attemptedAt += getRefreshDelayMs(policy, standby);
  }
  expect((100 * policy.maxPauseMs) / attemptedAt).toBeCloseTo(0.02, 3);
});

test("repeats a high estimate soon, and later spends at most 2% of the time on estimates", () => {
  let standby = failed;
  const delays = [1, 2, 3, 4, 5].map(() => {
    standby = { ...standby, overrun: predictOverrun(policy, standby, 14_000) };
    return getRefreshDelayMs(policy, standby);
  });
  expect(delays).toEqual([30_000, 120_000, 480_000, 700_000, 700_000]);
});

test.each([
  [2_100, "(1s): raise that limit to 6s, back up"],
  [400_000, "(1s): raise that limit to 10m, back up"],
  [700_000, "(1s): back up"],
])("suggests a permitted limit with a margin for an estimate of %i ms", (neededMs, text) => {
  expect(describeOverrun({ maxPauseMs: 1_000, neededMs, failedPauses: 0 })).toContain(text);
});

test("requires a margin only after a pause has failed", () => {
  expect(predictOverrun(policy, failed, 4_900)).toBeUndefined();
  expect(predictOverrun(policy, { ...failed, overrun: countFailedPause(policy, failed) }, 4_900)).toBeDefined();
});

test.each([
  ["skein.standby.mode=live", "requires the label skein.standby"],
  ["skein.standby=1m skein.standby.mode=fast", '"fast" is not one of pause, live'],
  ["skein.standby=1m skein.standby.mode=live skein.standby.max-pause=5s", "applies only to the pause mode"],
])("rejects %s", (labels, message) => {
  const create = () => {
    const spec = serviceSpec("app", ["volume=own:/data", ...labels.split(" ")]);
    createCluster().run({ kind: "createService", spec });
  };
  expect(create).toThrow(message);
});

test("warns about a live copy of a database", () => {
  const spec = serviceSpec("app", [
    "volume=own:/var/lib/postgresql/data",
    "skein.standby=1m",
    "skein.standby.mode=live",
  ]);
  expect(listSpecWarnings(createCluster().state, spec, undefined, 0)).toEqual([
    expect.stringContaining("may not start"),
  ]);
});
