import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { describeFailover } from "../../../client/standby.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { asId } from "../../../model/shared/id.ts";
import type { Standby } from "../../../model/volume/standby.ts";
import type { LeaderPort } from "../../io/controller/controller.ts";
import { findProblems } from "../../problems/problem.ts";
import { describeStandbys } from "./api/convert.ts";
import { planStandbyJobs } from "./io/planner.ts";
import { getPauseDebtMs, getRefreshDelayMs } from "./schedule.ts";
import { findStandbyProblems } from "./status.ts";
import { createCluster } from "./test/cluster.ts";

const policy = { intervalMs: 60_000, maxPauseMs: 5_000, maxAgeMs: 600_000, mode: "pause" } as const;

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

/** Fails over from w1 while that node is down, and then brings the node back. */
function failOverAndReturn(cluster): void {
  cluster.refresh();
  const { id } = cluster.active();
  cluster.setStatus("w1", "down");
  cluster.start(id);
  cluster.end(id);
  cluster.setStatus("w1", "ready");
  cluster.settle();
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

test("repeats only the check, and not the capture, when the task could not start on the copy", () => {
  const cluster = createCluster();
  const { state, leader } = cluster;
  const port = { queryClientOf: () => ({}), view: () => state } as unknown as LeaderPort; // Planning uses only these.
  const listJobs = () =>
    planStandbyJobs(port, { view: state, now: leader.now + 45_000, running: new Map() }).jobs.map(({ key }) => key);
  cluster.refresh({ attemptedAt: leader.now, capturedAt: leader.now, error: "no image", taskError: "no image" });
  const { id } = cluster.active();
  expect(listJobs()).toEqual([`check/m1/${id}`, `task/${id}`]);
  cluster.run({ kind: "noteStandby", standbyId: id, event: { kind: "taskChecked", isTargetFailure: false } });
  expect([listJobs(), cluster.problems()]).toEqual([[`check/m1/${id}`], []]);
});

test("describes a failover truthfully while its source is unknown, down and removed", () => {
  const cluster = createCluster();
  const getStatus = () =>
    assertPresent(describeStandbys(cluster.state, cluster.service, cluster.leader.now)[0], "the status");
  const getProblems = (afterMs: number) =>
    findStandbyProblems(cluster.state, cluster.service, cluster.leader.now + afterMs);
  cluster.refresh();
  cluster.refresh({ error: "the connection to the other node was interrupted" });
  cluster.setStatus("w1", "unknown");
  expect(describeFailover(getStatus())).toContain("cannot fail over: node w1 has not connected");
  cluster.setStatus("w1", "down");
  expect(getStatus().Error).toBeUndefined();
  cluster.run({ kind: "removeNode", id: asId("w1"), force: true });
  expect(describeFailover(getStatus())).toContain("on the removed node w1");
  expect(getProblems(0)).toMatchObject([{ command: "skein service failover db" }]);
  expect(getProblems(120_000)).toEqual(getProblems(0));
});

test("reports the lost writes from the return of the old node until its copy is removed", () => {
  const cluster = createCluster();
  const getProblems = () =>
    findProblems(cluster.state, cluster.leader.now).filter(({ id }) => id.startsWith("lost-writes/"));
  cluster.refresh();
  const { id } = cluster.active();
  cluster.setStatus("w1", "down");
  cluster.start(id);
  cluster.end(id);
  expect(getProblems()).toEqual([]);
  cluster.setStatus("w1", "ready");
  cluster.settle();
  const cause = expect.stringContaining("skein volume rm data wal --node w1");
  expect(getProblems()).toMatchObject([{ cause, reporter: "w1" }]);
  cluster.node("w1").volumes.clear();
  cluster.settle();
  expect(getProblems()).toEqual([]);
});

test("reports the old copies of a replaced manager from its return until their removal", () => {
  const cluster = createCluster();
  const getProblems = () =>
    findProblems(cluster.state, cluster.leader.now).filter(({ id }) => id.startsWith("replaced-manager/"));
  cluster.refresh();
  const { id } = cluster.active();
  cluster.setStatus("w1", "down");
  cluster.start(id);
  cluster.end(id);
  cluster.run({ kind: "setManager", nodeId: asId("w1"), manager: { raftId: 2, address: "w1" } });
  cluster.run({ kind: "takeOver", nodeId: asId("m1"), manager: { raftId: 3, address: "m1" }, lost: [asId("w1")] });
  expect(getProblems()).toEqual([]);
  cluster.setStatus("w1", "ready");
  cluster.settle();
  expect(getProblems()).toMatchObject([{ cause: expect.stringContaining("skein volume rm data wal --node w1") }]);
  cluster.node("w1").volumes.clear();
  cluster.settle();
  expect(getProblems()).toEqual([]);
});

test("does not attribute the old copies of a later failover to the return of a replaced manager", () => {
  const cluster = createCluster();
  cluster.run({ kind: "setManager", nodeId: asId("w1"), manager: { raftId: 2, address: "w1" } });
  cluster.run({ kind: "takeOver", nodeId: asId("m1"), manager: { raftId: 3, address: "m1" }, lost: [asId("w1")] });
  for (const node of ["w1", "w2"]) cluster.setStatus(node, "ready");
  cluster.leader.now += 1_000;
  failOverAndReturn(cluster);
  const kinds = findProblems(cluster.state, cluster.leader.now).map((problem) => problem.id.split("/")[0]);
  expect(kinds).toContain("lost-writes");
  expect(kinds).not.toContain("replaced-manager");
});

test("treats a removed old copy that returns with a restored disk as an old copy again", () => {
  const cluster = createCluster();
  const findCopy = () => cluster.state.volume(volumeId(asId("w1"), "data"));
  failOverAndReturn(cluster);
  const { storeId, decidedAt } = findCopy();
  cluster.node("w1").volumes.clear();
  cluster.settle();
  expect(findCopy()).toBeUndefined();
  const volumes = [{ name: "data", content: "data", mark: { at: decidedAt, isSuperseded: true } }];
  cluster.run({ kind: "reportVolumes", nodeId: asId("w1"), inventory: { storeId, volumes } });
  expect(findCopy().state.kind).toBe("old");
});

test("advises a failover only while the node of the standby copy is available", () => {
  const cluster = createCluster();
  const getProblems = () => findStandbyProblems(cluster.state, cluster.service, cluster.leader.now);
  cluster.refresh();
  cluster.setStatus("w1", "down");
  expect(getProblems()).toMatchObject([{ command: "skein service failover db" }]);
  cluster.setStatus(cluster.active().to, "down");
  expect(getProblems()).toMatchObject([{ command: "skein service explain db" }]);
});
