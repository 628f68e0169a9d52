import { describe, expect, test } from "vitest";
import { findBackups } from "../../../../model/backup/stored-backup.ts";
import { asId } from "../../../../model/shared/id.ts";
import { isRunning } from "../../../../model/task/task.ts";
import { attractsTasks } from "../../../../model/volume/copy-state.ts";
import { jumpClock } from "../../../io/leader/test/jump-clock.ts";
import { joinCommand } from "../../../plan/scenario/leader.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { findProblems } from "../../../problems/problem.ts";
import { maxBlockedMs } from "./advance.ts";
import { maxHistoryRunsPerReplica } from "./runs.ts";
import { dayMs, hourMs, minuteMs, Simulation, targetSettings } from "./test/simulation.ts";

const daily = "skein.backup.schedule=@daily";
const stopMode = "skein.backup.mode=stop";

const listProblems = ({ state, leader }: Simulation): readonly string[] =>
  findProblems(state, leader.now).flatMap(({ title }) => (/backup/.test(title) ? [title] : []));
const listDays = ({ backups }: Simulation): readonly string[] =>
  backups.map(({ time }) => new Date(time).toISOString().slice(0, 10));
const listHosts = ({ state }: Simulation) => [...state.tasks()].filter(isRunning).map(({ nodeId }) => nodeId);

function withBackup(...options: readonly string[]): Simulation {
  const simulation = new Simulation().deploy(...options);
  simulation.backUp();
  return simulation.settle();
}

describe("schedules", () => {
  test("keeps the backups that the retention policy selects, and limits the run history", () => {
    const simulation = new Simulation()
      .deploy(daily, "skein.backup.keep=2d/2w", "skein.backup.verify=off", stopMode)
      .wait(15 * dayMs);
    expect(listDays(simulation)).toEqual(["2026-03-17", "2026-03-16", "2026-03-15"]);
    // The snapshots from the first pass of each backup have been pruned too.
    expect(simulation.target.snapshots).toHaveLength(6);
    expect(simulation.runs.filter(({ kind }) => kind === "backup")).toHaveLength(maxHistoryRunsPerReplica);
    expect(simulation.runs.filter(({ kind }) => kind === "prune")).toHaveLength(maxHistoryRunsPerReplica);
    expect(listProblems(simulation)).toEqual([]);
  });

  test("writes nothing to the cluster state between backup runs", () => {
    const simulation = new Simulation().deploy(daily).wait(hourMs);
    const { index } = simulation.state;
    expect(simulation.wait(10 * hourMs).state.index).toBe(index);
  });

  test("runs only one backup when the clock jumps ahead by a year, and resumes the normal schedule once the clock is corrected", () => {
    const simulation = new Simulation().deploy(daily, "skein.backup.keep=3d").wait(2 * dayMs);
    simulation.changeLeader(365 * dayMs);
    expect(listDays(simulation.settle())).toEqual(["2027-03-04", "2026-03-04", "2026-03-03"]);
    simulation.changeLeader(-365 * dayMs);
    expect(listProblems(simulation)).toEqual(["There is no recent backup of db"]);
    expect(listDays(simulation.wait(dayMs))).toEqual(["2027-03-04", "2026-03-05", "2026-03-04", "2026-03-03"]);
    expect(listProblems(simulation)).toEqual([]);
  });

  test("prunes no backup while a clock jump is unconfirmed", () => {
    const simulation = new Simulation()
      .deploy(daily, "skein.backup.keep=2d", "skein.backup.verify=off")
      .wait(2 * dayMs);
    const before = listDays(simulation);
    jumpClock(simulation.leader, 365 * dayMs);
    simulation.changeLeader();
    expect(listDays(simulation.settle())).toEqual(["2027-03-04", ...before]);
    expect(listDays(simulation.wait(2 * dayMs))).toEqual(["2027-03-06", "2027-03-05"]);
  });

  test("reports a failed backup at once, reports a stale backup after two missed runs, and clears both reports after a successful run", () => {
    const simulation = new Simulation().deploy(daily).wait(dayMs);
    simulation.node("w1").failing = "volumes";
    expect(listProblems(simulation.wait(dayMs))).toEqual(["The last backup of db failed"]);
    expect(listProblems(simulation.wait(dayMs))).toContain("There is no recent backup of db");
    simulation.node("w1").failing = undefined;
    expect(listProblems(simulation.wait(dayMs))).toEqual([]);
  });

  test("reports a stale backup for a service that has a maximum backup age but no schedule", () => {
    const simulation = withBackup("skein.backup.max-age=2h");
    expect(listProblems(simulation.wait(hourMs))).toEqual([]);
    expect(listProblems(simulation.wait(hourMs))).toEqual(["There is no recent backup of db"]);
  });

  test("waits for a down node, and fails the run if the node does not return in time", () => {
    const simulation = new Simulation().deploy(daily);
    simulation.setStatus("w1", "down");
    expect(simulation.wait(6 * minuteMs).runs).toMatchObject([{ waitingFor: "node w1 is down" }]);
    expect(simulation.wait(maxBlockedMs).runs).toMatchObject([{ state: "failed", error: "node w1 is down" }]);
    expect(listHosts(simulation.wait(7 * dayMs))).not.toContain("w2");
  });

  test("verifies the newest backup in a scratch container without stopping the task", () => {
    const simulation = new Simulation().deploy(
      daily,
      "skein.backup.verify=@weekly",
      "skein.backup.verify-command=check",
    );
    const tasks = [...simulation.state.tasks()];
    const jobs: unknown[] = [];
    simulation.onStep = () => jobs.push(...simulation.listJobs(asId("w1")).filter(({ job }) => job.kind === "restore"));
    simulation.wait(7 * dayMs);
    expect(jobs[0]).toMatchObject({ job: { checkCommand: "check" }, scratchTask: { attachments: [], ports: [] } });
    expect(simulation.runs.filter(({ kind }) => kind === "verify")).toMatchObject([{ state: "complete" }]);
    expect([...simulation.state.tasks()]).toEqual(tasks);
    expect([...simulation.node("w1").volumes.keys()]).toEqual(["data", "wal"]);
    simulation.node("w1").failing = "restore";
    expect(listProblems(simulation.wait(7 * dayMs))).toEqual(["The backup of db failed verification"]);
  });

  test("runs a cluster state backup on the leader, and restarts the backup after a leader change", () => {
    const simulation = new Simulation();
    const target = { ...targetSettings, url: "/mnt", clusterState: { schedule: "@hourly", keep: "2l" } };
    simulation.run({ kind: "addBackupTarget", id: "nas", target });
    // The backups of the last 24 hours are kept in addition to those that the policy selects.
    expect(findBackups(simulation.wait(26 * hourMs).target.snapshots, undefined)).toHaveLength(24);
    const { id = "" } = simulation.run({ kind: "backUpCluster", id: "nas" });
    simulation.stepUntil(id, "store");
    simulation.leaderId = asId("w2");
    expect(simulation.settle().getRun(id)).toMatchObject({ state: "complete", nodeId: "w2" });
  });
});

describe("backups", () => {
  test("rejects a service that names an unknown backup target, and rejects the removal of a target in use", () => {
    const simulation = new Simulation().deploy();
    expect(() => simulation.update("skein.backup.to=ofsite")).toThrow("backup target ofsite does not exist");
    expect(() => simulation.run({ kind: "removeBackupTarget", id: "offsite" })).toThrow("in use by service db");
  });

  test("puts no credentials into assignments, runs or the audit log", () => {
    const simulation = new Simulation().deploy();
    simulation.run({ kind: "addBackupTarget", id: "b", target: { ...targetSettings, url: "/b" }, by: "root" });
    simulation.stepUntil(simulation.backUp(), "store");
    const text = JSON.stringify([
      simulation.listJobs(asId("w1")),
      simulation.runs,
      [...simulation.state.auditBatches()],
    ]);
    expect(text).toContain("backup target add b");
    expect(text).not.toMatch(/s3cr3t|target key/);
    expect(simulation.listJobs(asId("w2"))).toEqual([]);
  });

  test("restarts the task at the downtime limit even if the backup controller does not run, and discards snapshots that finish later", () => {
    const simulation = new Simulation().deploy(stopMode, "skein.backup.max-downtime=30s");
    const id = simulation.backUp();
    simulation.stepUntil(id, "store");
    const jobId = simulation.getRun(id).job?.id ?? "";
    simulation.leader.now += 30_000;
    expect(simulation.leader.wakeAt).toBeLessThanOrEqual(simulation.leader.now);
    simulation.leader.turn([]);
    expect([...simulation.state.tasks()].filter(({ desiredState }) => desiredState === "running")).toHaveLength(1);
    simulation.run({ kind: "reportBackupJob", id, jobId, report: { state: "complete", snapshotIds: ["a", "b"] } });
    expect(simulation.getRun(id).error).toContain("skein.backup.max-downtime");
  });

  test("fails when the node reports fewer snapshots than there are volumes", () => {
    const simulation = new Simulation().deploy();
    const id = simulation.backUp();
    simulation.stepUntil(id, "store");
    const jobId = simulation.getRun(id).job?.id ?? "";
    simulation.run({ kind: "reportBackupJob", id, jobId, report: { state: "complete", snapshotIds: ["a"] } });
    expect(simulation.getRun(id).error).toBe("the node reported 1 of 2 snapshots");
  });

  test("restarts the task without raising an alert when the run is cancelled", () => {
    const simulation = new Simulation().deploy(stopMode);
    const id = simulation.backUp();
    expect(() => simulation.backUp()).toThrow("is in progress");
    simulation.stepUntil(id, "store");
    simulation.run({ kind: "cancelBackupRun", id });
    expect(listHosts(simulation.settle())).toEqual(["w1"]);
    expect([simulation.backups, listProblems(simulation)]).toEqual([[], []]);
  });

  test("stops one replica at a time", () => {
    const simulation = new Simulation().deploy(stopMode, "replicas=3", "volume=d{{.Task.Slot}}:/data");
    simulation.onStep = () => expect(listHosts(simulation).length).toBeGreaterThanOrEqual(2);
    simulation.backUp();
    expect(simulation.settle().backups.map(({ slot }) => slot)).toEqual([1, 2, 3]);
  });
});

describe("a service whose first replica was removed by scaling down", () => {
  /** Creates a service that has only slot 2. Slot 1 is removed by scaling down while its node is down. */
  function withSecondSlot(): Simulation {
    const simulation = new Simulation().deploy(
      "label=skein.backup.to",
      "skein.volume-affinity=off",
      "replicas=2",
      "volume=d{{.Task.Slot}}:/d",
    );
    const nodeId = [...simulation.state.tasks()].find(({ slot }) => slot === 1)?.nodeId ?? "";
    simulation.setStatus(nodeId, "down");
    simulation.wait(minuteMs).update("replicas=1");
    simulation
      .wait(minuteMs)
      .update("skein.volume-affinity=on", "skein.backup.to=offsite", daily, "skein.backup.keep=1l");
    simulation.setStatus(nodeId, "ready");
    expect([...simulation.wait(minuteMs).state.tasks()].filter(isRunning).map(({ slot }) => slot)).toEqual([2]);
    return simulation;
  }

  test("backs up and restores the volume of the remaining replica", () => {
    const simulation = withSecondSlot().wait(dayMs);
    expect(simulation.backups).toMatchObject(Array(2).fill({ slot: 2, parts: [{ volume: "d2" }] }));
    simulation.wait(13 * hourMs).backUp();
    expect(simulation.settle().backups).toMatchObject([{ slot: 2 }, { slot: 2 }]);
    const id = simulation.restore("restoreService", listHosts(simulation)[0] ?? "");
    expect(simulation.settle().getRun(id).state).toBe("complete");
  });

  test("reports a failure to prune old backups, until the prune after a later backup succeeds", () => {
    const simulation = withSecondSlot();
    for (const node of simulation.nodes.values()) node.failing = "forget";
    expect(listProblems(simulation.wait(2 * dayMs))).toEqual(["Old backups of db could not be removed"]);
    for (const node of simulation.nodes.values()) node.failing = undefined;
    simulation.backUp();
    expect(listProblems(simulation.settle())).toEqual([]);
  });
});

describe("restores", () => {
  test("waits for a task to stop during a restore, even if that exceeds the backup's downtime limit", () => {
    const simulation = withBackup("skein.backup.max-downtime=5s");
    const id = simulation.restore("restoreService", "w1");
    simulation.stepUntil(id, "stopping");
    simulation.leader.now += 10_000;
    simulation.leader.turn([]);
    expect(simulation.settle().getRun(id).state).toBe("complete");
  });

  test.each(["restore", "install"])("keeps the current data when the %s job fails", (job) => {
    const simulation = withBackup();
    const before = simulation.node("w1").volumes.get("data") ?? 0;
    simulation.node("w1").failing = job;
    const id = simulation.restore("restoreService", "w1");
    expect(simulation.settle().getRun(id).error).toBe("no space left on device");
    expect(listHosts(simulation)).toEqual(["w1"]);
    expect(simulation.node("w1").volumes.get("data")).toBeGreaterThan(before);
  });

  test("restores data into a service with zero replicas in a new cluster, so that the first task starts with the restored data", () => {
    const simulation = new Simulation();
    simulation.target.snapshots = withBackup().target.snapshots;
    const options = ["volume=data:/data", "volume+=wal:/wal", "skein.backup.to=offsite", "replicas=0"];
    simulation.run({ kind: "createService", spec: serviceSpec("db", options) });
    const id = simulation.restore("restoreService", "w2");
    expect(simulation.wait(minuteMs).getRun(id).state).toBe("complete");
    simulation.update("replicas=1");
    expect(listHosts(simulation.settle())).toEqual(["w2"]);
  });

  test("rejects restoring a volume that another service uses", () => {
    const simulation = withBackup();
    simulation.run({ kind: "createService", spec: serviceSpec("app", ["volume=wal:/wal"]) });
    expect(() => simulation.settle().restore("restoreService", "w1")).toThrow("volume wal is also used by task app.1");
  });

  test("rejects restoring a database dump when no restore command is configured", () => {
    const simulation = withBackup("skein.backup.command=dump");
    expect(() => simulation.restore("restoreService", "w1")).toThrow("set the label skein.backup.restore-command");
  });

  test("does not prune a backup that a pending restore needs", () => {
    const simulation = withBackup("skein.backup.keep=1l").wait(15 * dayMs);
    const [old] = simulation.backups;
    simulation.backUp();
    while (simulation.runs.at(-1)?.step !== "list") simulation.step();
    const id = simulation.restore("restoreService", "w1", old);
    expect(simulation.settle().getRun(id).state).toBe("complete");
  });

  test("allows a recovery only if the data is unavailable, and a restore only if the data is available", () => {
    const simulation = withBackup();
    expect(() => simulation.restore("recoverService", "w2")).toThrow("on node w1, which is available");
    simulation.setStatus("w1", "unknown");
    expect(() => simulation.restore("recoverService", "w2")).toThrow("not marked as down yet");
    simulation.setStatus("w1", "down");
    expect(() => simulation.restore("restoreService", "w1")).toThrow("skein service recover db --from-backup");
  });

  test("recovers a service whose node went down during a restore", () => {
    const simulation = withBackup();
    const id = simulation.restore("restoreService", "w1");
    simulation.stepUntil(id, "install");
    simulation.setStatus("w1", "down");
    expect(() => simulation.run({ kind: "cancelBackupRun", id })).toThrow("cannot be cancelled");
    simulation.restore("recoverService", "w2");
    expect(listHosts(simulation.settle())).toEqual(["w2"]);
  });

  test.each(["replace", "keep", "fence"])(
    "never reuses the old volume copy after a recovery with on-lost=%s",
    (policy) => {
      const simulation = withBackup(`skein.on-lost=${policy}`);
      const { spec } = simulation.service;
      simulation.setStatus("w1", "down");
      simulation.restore("recoverService", "w2");
      expect(listHosts(simulation.wait(minuteMs))).toEqual(["w2"]);
      simulation.setStatus("w1", "ready");
      expect(simulation.wait(minuteMs).node("w1").containers.size).toBe(0);
      simulation.run({ kind: "removeService", id: simulation.service.id });
      simulation.wait(minuteMs).setStatus("w2", "down");
      simulation.run({ kind: "createService", spec });
      expect(listHosts(simulation.wait(30 * dayMs))).toEqual([]);
      expect(attractsTasks(simulation.state.volume("w1/data"))).toBe(false);
    },
  );

  test("recovers a service whose node was lost during a release command", () => {
    const simulation = withBackup();
    simulation.update("image=web:2", "skein.release.command=migrate");
    expect([...simulation.settle().state.tasks()].filter(({ role }) => role.kind === "release")).toHaveLength(1);
    simulation.setStatus("w1", "down");
    simulation.restore("recoverService", "w2");
    expect(listHosts(simulation.wait(minuteMs))).toEqual(["w2"]);
  });

  test("suggests a recovery only while the node is down", () => {
    const simulation = withBackup();
    const listErrors = () => [...simulation.state.tasks()].map(({ status }) => status.error ?? "").join("");
    simulation.setStatus("w1", "down");
    const id = simulation.wait(minuteMs).restore("recoverService", "w2");
    expect(listErrors()).toMatch(/skein service recover db --from-backup/);
    expect(listErrors()).not.toContain("volume forget");
    simulation.stepUntil(id, "install");
    simulation.stepUntil(id, undefined);
    expect(listErrors()).toBe("");
  });

  test("also moves another service that shares the volume, and stops that service's old task when the node returns", () => {
    const simulation = withBackup();
    simulation.run({ kind: "createService", spec: serviceSpec("app", ["volume=wal:/wal"]) });
    simulation.settle().setStatus("w1", "down");
    simulation.wait(minuteMs).restore("recoverService", "w2");
    expect(listHosts(simulation.wait(minuteMs))).toEqual(["w2", "w2"]);
    simulation.setStatus("w1", "ready");
    expect(simulation.wait(minuteMs).node("w1").containers.size).toBe(0);
  });

  test("never reuses the old volume copy when the removed host rejoins after a recovery", () => {
    const simulation = withBackup();
    const { spec } = simulation.service;
    simulation.setStatus("w1", "down");
    simulation.run({ kind: "removeNode", id: asId("w1"), force: true });
    simulation.restore("recoverService", "w2");
    expect(listHosts(simulation.wait(minuteMs))).toEqual(["w2"]);
    simulation.join("w9", "w1");
    simulation.node("w9").volumes.set("data", 5).set("wal", 5);
    simulation.settle().run({ kind: "removeService", id: simulation.service.id });
    simulation.wait(minuteMs).run({ kind: "createService", spec });
    expect(listHosts(simulation.wait(minuteMs))).toEqual(["w2"]);
    expect(attractsTasks(simulation.state.volume("w9/data"))).toBe(false);
  });

  test("recovers one replica without affecting other replicas that use the same volume name", () => {
    const simulation = withBackup("replicas=2", "max=9");
    const slot = [...simulation.state.tasks()].find(({ nodeId }) => nodeId === "w1")?.slot;
    const other = listHosts(simulation).find((host) => host !== "w1") ?? "";
    const backup = simulation.backups.find((each) => each.slot === slot);
    simulation.setStatus("w1", "down");
    expect(() => simulation.restore("recoverService", other, backup)).toThrow("keeps its data in volume data");
    simulation.restore("recoverService", other === "m1" ? "w2" : "m1", backup);
    expect(listHosts(simulation.wait(minuteMs)).sort()).toEqual(["m1", "w2"]);
    expect(attractsTasks(simulation.state.volume(`${other}/data`))).toBe(true);
  });
});

test("lets a restored cluster recover a volume from a newer backup while schedules and pruning stay suspended", () => {
  const original = new Simulation().deploy(daily, "skein.backup.keep=1l", stopMode);
  const drill = new Simulation().deploy(daily, "skein.backup.keep=1l", stopMode);
  drill.stepUntil(drill.backUp(), "store");
  drill.target.snapshots = original.wait(3 * dayMs).target.snapshots.map((each) => ({
    ...each,
    id: `ff${each.id}`,
    // Both simulations generate the same sequence of IDs.
    tags: each.tags.map((tag) => tag.replace(/^backup=/, "backup=old")),
  }));
  drill.leader.now = original.leader.now;
  const manager = { raftId: 9, address: "m9" };
  drill.run({ kind: "restoreBackup", node: joinCommand("m9", "manager"), manager, backupCreatedAt: "" });
  for (const name of ["m1", "w1", "w2"]) drill.setStatus(name, "down");
  drill.leaderId = asId("m9");
  drill.join("m9");
  expect(drill.wait(2 * dayMs).runs).toEqual([]);
  drill.restore("recoverService", "m9");
  expect(listHosts(drill.wait(minuteMs))).toEqual(["m9"]);
  drill.backUp();
  expect(listDays(drill.wait(2 * dayMs))).toEqual(["2026-03-07", "2026-03-05"]);
  drill.run({ kind: "resumeSchedules" });
  expect(listDays(drill.settle())).toEqual(["2026-03-09", "2026-03-07"]);
});

test("rejects a volume move while a pending update removes one of the running task's volumes", () => {
  const simulation = new Simulation().deploy();
  simulation.update("volume=data:/data", "skein.release.command=migrate");
  simulation.settle();
  const move = { kind: "moveService", id: simulation.service.id, nodeId: asId<"node">("w2") } as const;
  expect(() => simulation.run(move)).toThrow("an unfinished update changes the service's volumes");
});
