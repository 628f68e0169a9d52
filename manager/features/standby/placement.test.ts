import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { describeFailover } from "../../../client/standby.ts";
import { validateLabelGroups } from "../../../model/labels/registry.ts";
import { asId } from "../../../model/shared/id.ts";
import { attractsTasks } from "../../../model/volume/copy-state.ts";
import { findMove } from "../../../model/volume/switch.ts";
import type { LeaderPort } from "../../io/controller/controller.ts";
import { jumpClock } from "../../io/leader/test/jump-clock.ts";
import { chooseMoveTarget, getNextAttempt } from "../../plan/drain-moves.ts";
import { describeSupersededCopy } from "../../plan/place/superseded-copies.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { findProblems, findServiceProblems } from "../../problems/problem.ts";
import { dayMs, minuteMs } from "../backups/control/test/simulation.ts";
import { describeNewerCopies } from "../backups/restore-plan.ts";
import { describeStandbys } from "./api/convert.ts";
import { planStandbyJobs } from "./io/planner.ts";
import { createCluster } from "./test/cluster.ts";

test("creates a new standby on a third node after a failover", () => {
  const cluster = createCluster();
  cluster.refresh();
  const { id } = cluster.active();
  cluster.setStatus("w1", "down");
  cluster.start(id);
  cluster.settle();
  cluster.end(id);
  expect(cluster.state.tasksOfNode(asId("w1")).filter(({ isAbandoned }) => isAbandoned)).toHaveLength(1);
  cluster.plan();
  expect(cluster.active()).toMatchObject({ from: "m1", to: "w2" });
});

test("neither deletes nor copies files while the task starts after a failover", () => {
  const cluster = createCluster();
  const port = { queryClientOf: () => ({}), view: () => cluster.state } as unknown as LeaderPort; // Planning uses only these.
  const listJobs = (afterMs: number) =>
    planStandbyJobs(port, { view: cluster.state, now: cluster.leader.now + afterMs, running: new Set() }).jobs.map(
      ({ key }) => key,
    );
  cluster.refresh();
  const { id } = cluster.active();
  cluster.setStatus("w1", "down");
  cluster.start(id);
  cluster.settle();
  cluster.end(id);
  cluster.plan();
  expect([listJobs(0), listJobs(5_000)]).toEqual([[], [id, cluster.active().id]]);
});

test("does not abandon a source that returns before the failover is committed", () => {
  const cluster = createCluster();
  cluster.refresh();
  const { id } = cluster.active();
  cluster.setStatus("w1", "down");
  cluster.start(id);
  cluster.setStatus("w1", "ready");
  cluster.end(id);
  expect(cluster.service.failover).toMatchObject({
    state: "failed",
    error: expect.stringContaining("available again"),
  });
  expect(attractsTasks(cluster.state.volume("w1/data"))).toBe(true);
  expect(cluster.service.holds).toBeUndefined();
});

test("keeps the previous copy until the copy on the replacement node is complete", () => {
  const cluster = createCluster();
  cluster.refresh();
  cluster.refresh({ error: "not enough disk space", targetFailures: 3 });
  expect([cluster.active().to, cluster.copies()]).toEqual(["w2", ["m1"]]);
  cluster.refresh();
  expect(cluster.copies()).toEqual(["w2"]);
});

test("keeps the previous copy until the copy of a changed set of volumes is complete", () => {
  const cluster = createCluster();
  cluster.refresh();
  const { id } = cluster.active();
  cluster.update("volume+=more:/more");
  cluster.plan();
  expect(cluster.active().id).not.toBe(id);
  expect(cluster.state.standby(id)?.capturedAt).toBeDefined();
  cluster.refresh();
  expect(cluster.state.standby(id)?.capturedAt).toBeUndefined();
});

test("raises an alert at once if the copy of a changed set of volumes fails", () => {
  const cluster = createCluster();
  cluster.refresh();
  cluster.update("volume+=more:/more");
  cluster.plan();
  expect(cluster.problems()).toEqual([]);
  cluster.refresh({ error: "not enough disk space" });
  expect(cluster.problems()).toMatchObject([{ title: "db has no standby copy", cause: "not enough disk space" }]);
});

test("keeps the only copy when the label is removed while the source is down", () => {
  const cluster = createCluster();
  cluster.refresh();
  cluster.setStatus("w1", "down");
  cluster.update("label=skein.standby");
  cluster.plan();
  cluster.leader.now += 30 * dayMs;
  cluster.plan();
  expect(cluster.copies()).toEqual(["m1"]);
  cluster.setStatus("w1", "ready");
  cluster.plan();
  expect(cluster.copies()).toEqual([]);
});

test("does not suggest a failover to a standby copy whose node is down too", () => {
  const cluster = createCluster();
  cluster.backUp();
  cluster.wait(minuteMs);
  cluster.refresh();
  for (const node of [cluster.active().to, "w1"]) cluster.setStatus(node, "down");
  const backup = assertPresent(cluster.backups[0], "the backup");
  expect(describeNewerCopies(cluster.state, { service: cluster.service, slot: 1 }, backup)).toEqual([]);
});

test.each(["m1", "w2"])("keeps the copy for seven days when an older backup is recovered on %s", (node) => {
  const cluster = createCluster();
  cluster.backUp();
  cluster.wait(minuteMs);
  cluster.refresh();
  const { id } = cluster.active();
  cluster.setStatus("w1", "down");
  const backup = assertPresent(cluster.backups[0], "the backup");
  expect(describeNewerCopies(cluster.state, { service: cluster.service, slot: 1 }, backup)).toEqual([
    expect.stringContaining('newer than the backup: to use that copy instead, run "skein service failover db"'),
  ]);
  const runId = cluster.restore("recoverService", node);
  cluster.plan();
  expect(cluster.getRun(runId)).toMatchObject({ state: "complete" });
  cluster.refresh();
  expect(describeStandbys(cluster.state, cluster.service, cluster.leader.now)).toMatchObject([
    { KeptCopies: [{ Hostname: "m1", Volume: `skein-standby-${id}` }] },
  ]);
  jumpClock(cluster.leader, 1_000 * dayMs);
  cluster.plan();
  expect(cluster.state.standby(id)?.capturedAt).toBeDefined();
  jumpClock(cluster.leader, -1_000 * dayMs);
  cluster.leader.now += 7 * dayMs;
  cluster.plan();
  expect(cluster.state.standby(id)?.capturedAt).toBeUndefined();
});

test("advises a rollback instead of empty volumes when an update has added a volume during the outage", () => {
  const cluster = createCluster();
  cluster.refresh();
  const { id } = cluster.active();
  cluster.setStatus("w1", "down");
  cluster.update("volume+=more:/more");
  cluster.wait(minuteMs);
  cluster.plan();
  const problems = JSON.stringify(findProblems(cluster.state, cluster.leader.now));
  expect(problems).toMatch(/skein service rollback --yes db.*skein service failover db/);
  expect(problems).not.toContain("volume forget");
  expect(() => cluster.start(id)).toThrow("skein service rollback --yes db");
});

test("advises a failover instead of empty volumes when the service is deployed under a new name during the outage", () => {
  const cluster = createCluster();
  cluster.refresh();
  cluster.setStatus("w1", "down");
  cluster.run({ kind: "createService", spec: serviceSpec("pg", ["volume=data:/data", "volume+=wal:/wal"]) });
  cluster.wait(minuteMs);
  const problem = findProblems(cluster.state, cluster.leader.now).find(({ title }) => title === "pg is not running");
  expect(problem?.cause).toContain("skein service failover db");
  expect(problem?.cause).not.toContain("volume forget");
});

test("lets a service that was removed and deployed again during an outage use its copy", () => {
  const cluster = createCluster();
  cluster.refresh();
  const { id } = cluster.active();
  cluster.setStatus("w1", "down");
  cluster.run({ kind: "removeService", id: cluster.service.id });
  cluster.plan();
  cluster.deploy("skein.standby=1m");
  cluster.plan();
  cluster.start(id);
  cluster.settle();
  cluster.end(id);
  expect(cluster.service.failover).toMatchObject({ state: "completed", to: asId("m1") });
});

test("keeps the standby's node, and selects it for a drain, after a move to it has failed", () => {
  const cluster = createCluster();
  cluster.refresh();
  const { id, slot, from } = cluster.active();
  cluster.run({ kind: "moveService", id: cluster.service.id, nodeId: asId("m1") });
  const moveId = assertPresent(findMove(cluster.state, cluster.service.id), "the move").id;
  cluster.run({ kind: "advanceMove", id: cluster.service.id, moveId, step: { kind: "fail", error: "rsync failed" } });
  cluster.plan();
  expect(cluster.active().id).toBe(id);
  for (const name of ["data", "wal"])
    cluster.run({ kind: "releaseVolume", id: `m1/${name}`, moveId, outcome: "removed" });
  const { attempt } = getNextAttempt(cluster.state, cluster.service.move, { slot, from });
  const choose = (attempt: number) => chooseMoveTarget(cluster.state, cluster.service, { slot, from, attempt });
  expect([choose(attempt), choose(attempt + 1)]).toEqual([{ nodeId: "m1" }, { nodeId: "w2" }]);
});

test("alerts when the copy was deleted, and ignores a check from before the last refresh", () => {
  const cluster = createCluster();
  cluster.refresh({ capturedAt: cluster.leader.now - 1 });
  const { id: standbyId, capturedAt = 0 } = cluster.active();
  const report = { kind: "noteStandby", standbyId, event: { kind: "checked", hasCopy: false, capturedAt } } as const;
  cluster.run(report);
  expect(cluster.problems()).toMatchObject([
    { title: "db has no standby copy", cause: expect.stringContaining("was deleted on m1") },
  ]);
  cluster.refresh();
  cluster.run(report);
  expect(cluster.problems()).toEqual([]);
});

test("alerts when the copy is too old", () => {
  const cluster = createCluster();
  cluster.refresh();
  expect(cluster.problems()).toEqual([]);
  cluster.leader.now += 10 * minuteMs;
  expect(cluster.problems()).toMatchObject([{ title: "The standby copy of db is too old" }]);
});

test("alerts when no node is suitable", () => {
  const cluster = createCluster();
  cluster.update("constraint=node.hostname==w1");
  cluster.refresh();
  expect(cluster.problems()).toMatchObject([{ title: "The standby copy of db cannot be used" }]);
});

test.each([
  [["volume=data:/data", "skein.standby=5s"], "a duration from 10s to 24h"],
  [["volume=data:/data", "skein.standby=1m", "skein.standby.max-age=1m"], "at least twice the interval"],
  [["volume=data:/data", "skein.standby.max-pause=2s"], "requires the label skein.standby"],
])("rejects the labels %j", (options, message) => {
  expect(() => validateLabelGroups(serviceSpec("db", options))).toThrow(message);
});

test("makes a refresh due after a restore, and warns until the copy has the restored data", () => {
  const cluster = createCluster();
  const describe = () =>
    describeStandbys(cluster.state, cluster.service, cluster.leader.now).map(describeFailover).join();
  cluster.backUp();
  cluster.wait(minuteMs);
  const earlier = { attemptedAt: cluster.leader.now, capturedAt: cluster.leader.now };
  cluster.refresh(earlier);
  cluster.wait(1_000);
  const runId = cluster.restore("restoreService", "w1");
  cluster.settle();
  expect(cluster.getRun(runId)).toMatchObject({ state: "complete" });
  expect(cluster.active().attemptedAt).toBeUndefined();
  // Neither a late result of an earlier refresh nor a failed refresh has the restored data.
  cluster.refresh(earlier);
  cluster.refresh({ attemptedAt: cluster.leader.now, error: "a container started" });
  expect(describeStandbys(cluster.state, cluster.service, cluster.leader.now)).toMatchObject([{ IntervalSeconds: 2 }]);
  cluster.setStatus("w1", "down");
  expect(describe()).toContain("undoes that restore");
  expect(JSON.stringify(findProblems(cluster.state, cluster.leader.now))).toContain("undoes that restore");
  cluster.setStatus("w1", "ready");
  cluster.refresh({ attemptedAt: cluster.leader.now, capturedAt: cluster.leader.now });
  cluster.setStatus("w1", "down");
  expect(describe()).toMatch(
    /later writes will be lost\. If w1 is down but powered on, the task may be accepting writes/,
  );
});

test("warns that a failover undoes a recovery when the new node fails before its first refresh", () => {
  const cluster = createCluster();
  cluster.backUp();
  cluster.refresh();
  cluster.setStatus("w1", "down");
  cluster.restore("recoverService", "w2");
  cluster.plan();
  cluster.setStatus("w2", "down");
  expect(describeStandbys(cluster.state, cluster.service, cluster.leader.now).map(describeFailover)).toEqual([
    expect.stringContaining("undoes that restore"),
  ]);
});

test("reports a lost replica once, unless its failover is impossible", () => {
  const cluster = createCluster();
  const listKinds = () =>
    findServiceProblems(cluster.state, cluster.service, cluster.leader.now).map(({ id }) => id.split("/")[0]);
  cluster.refresh();
  cluster.setStatus("w1", "down");
  cluster.wait(2 * minuteMs);
  expect(listKinds()).toEqual(["failover"]);
  cluster.setStatus("m1", "down");
  expect(listKinds()).toEqual(["tasks", "failover"]);
});

test("warns about the last writes when it suggests removing the old copy of a failover", () => {
  const cluster = createCluster();
  cluster.refresh();
  const { id } = cluster.active();
  cluster.setStatus("w1", "down");
  cluster.start(id);
  cluster.settle();
  cluster.end(id);
  cluster.setStatus("w1", "ready");
  cluster.update("label=skein.standby");
  cluster.plan();
  const warning = /skein volume rm data.*only record of the last writes/;
  expect(() => cluster.run({ kind: "moveService", id: cluster.service.id, nodeId: asId("w1") })).toThrow(warning);
  expect(describeSupersededCopy(assertPresent(cluster.state.volume("w1/data"), "the old copy"))).toMatch(warning);
});
