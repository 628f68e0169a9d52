import { expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import { findDefaultBackup } from "../../../../model/backup/stored-backup.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { isLive, type Task } from "../../../../model/task/task.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { findServiceBackupProblems } from "../problems.ts";
import { dayMs, Simulation } from "./test/simulation.ts";

/* Tests the backups of a service with a dump command and a primary check. */

const labels = ["backup.to=offsite", "backup.command=dump", "backup.restore-command=load", "primary.tcp=1"];

function deploy(...options: readonly string[]): Simulation {
  const simulation = new Simulation().settle();
  const all = ["volume=data:/data", "replicas=3", ...labels.map((label) => `skein.${label}`), ...options];
  simulation.run({ kind: "createService", spec: serviceSpec("db", all) });
  return simulation.settle();
}

const listTasks = ({ state }: Simulation): readonly Task[] => [...state.tasks()].filter(isLive);

/** Returns the node of the first slot. */
function setPrimaries(simulation: Simulation, ...slots: readonly number[]): NodeId {
  for (const { id, slot, nodeId } of listTasks(simulation)) {
    const checks = { primary: { isPassing: slots.includes(slot), output: "" } };
    const reports = [{ taskId: id, state: "running", timestamp: 0, message: "", checks } as const];
    simulation.leader.observe({ kind: "reports", nodeId: assertPresent(nodeId, "a node"), reports });
  }
  return assertPresent(listTasks(simulation).find(({ slot }) => slot === (slots[0] ?? 1))?.nodeId, "a node");
}

test("dumps only the primary, into one series that continues after a failover", () => {
  const simulation = deploy("skein.backup.schedule=@daily");
  const nodes = [2, 3, 3].map((slot) => {
    const nodeId = setPrimaries(simulation, slot);
    simulation.wait(dayMs);
    return nodeId;
  });
  const [, ...runs] = simulation.runs.filter(({ kind }) => kind === "backup");
  expect(runs.map(({ state, slot, nodeId }) => [state, slot, nodeId])).toEqual(nodes.map((id) => ["complete", 1, id]));
  expect(findServiceBackupProblems(simulation.state, simulation.service, simulation.leader.now)).toEqual([]);
});

test.each([
  [[], "no task passes"],
  [[1, 2], "2 tasks pass"],
])("waits with a dump while the primaries are %j", (slots, reason) => {
  const simulation = deploy();
  setPrimaries(simulation, ...slots);
  const id = simulation.backUp();
  expect(simulation.settle().getRun(id).waitingFor).toContain(`${reason} the primary check`);
  const nodeId = setPrimaries(simulation, 2);
  expect(simulation.settle().getRun(id)).toMatchObject({ state: "complete", nodeId });
});

test("loads a dump into the task that is the primary when the restore starts, and stops no task", () => {
  const simulation = deploy();
  const first = setPrimaries(simulation, 2);
  simulation.backUp();
  const taskIds = listTasks(simulation.settle()).map(({ id }) => id);
  const id = simulation.restore("restoreService", first);
  const nodeId = setPrimaries(simulation, 3);
  simulation.stepUntil(id, "restore");
  const taskId = listTasks(simulation).find(({ slot }) => slot === 3)?.id;
  expect(simulation.listJobs(nodeId)).toMatchObject([{ job: { kind: "load", taskId, command: "load" } }]);
  expect(simulation.settle().getRun(id).state).toBe("complete");
  expect(listTasks(simulation).map((task) => task.id)).toEqual(taskIds);
});

test("rejects a restore without a primary, the recovery of one replica, and the dump of another slot", () => {
  const simulation = deploy();
  const nodeId = setPrimaries(simulation, 2);
  simulation.backUp();
  setPrimaries(simulation.settle());
  expect(() => simulation.restore("restoreService", nodeId)).toThrow("but no task passes the primary check");
  expect(() => simulation.restore("recoverService", nodeId)).toThrow("skein volume forget");
  expect(() => simulation.run({ kind: "backUpService", id: simulation.service.id, slot: 2 })).toThrow("omit --slot");
});

test("backs up the primary before a restore, and does not select that backup for a repeated restore", () => {
  const simulation = deploy();
  const nodeId = setPrimaries(simulation, 2);
  const good = simulation.backUp();
  const id = simulation.wait(dayMs / 4).restore("restoreService", nodeId);
  simulation.stepUntil(id, "restore");
  expect(simulation.backups.map((backup) => backup.id)).toEqual([simulation.getRun(id).previousBackupId, good]);
  expect(simulation.settle().getRun(id).state).toBe("complete");
  expect(findDefaultBackup(simulation.backups, "db", 1, simulation.leader.now)?.id).toBe(good);
});

test("changes nothing if the backup before a restore fails, unless the user skips that backup", () => {
  const simulation = deploy();
  const nodeId = setPrimaries(simulation, 2);
  simulation.backUp();
  const id = simulation.settle().restore("restoreService", nodeId);
  const { previousBackupId = "" } = simulation.getRun(id);
  simulation.stepUntil(previousBackupId, "store");
  const jobId = simulation.getRun(previousBackupId).job?.id ?? "";
  simulation.run({
    kind: "reportBackupJob",
    id: previousBackupId,
    jobId,
    report: { state: "failed", error: "corrupt" },
  });
  expect(simulation.settle().getRun(id).error).toMatch(/^nothing was changed.*--skip-backup.*corrupt/);
  const request = { target: "offsite", backup: assertPresent(simulation.backups[0], "a backup"), slot: 1, nodeId };
  const second = simulation.run({ kind: "restoreService", id: simulation.service.id, ...request, skipsBackup: true });
  expect([simulation.settle().getRun(second.id ?? "").state, simulation.backups.length]).toEqual(["complete", 1]);
});

test("replaces no member before the primary's dump is complete, if the image is new", () => {
  const simulation = deploy("image=postgres:16");
  setPrimaries(simulation, 2);
  const taskIds = listTasks(simulation.settle()).map(({ id }) => id);
  simulation.update("image=postgres:17");
  simulation.stepUntil(simulation.runs[0]?.id ?? "", "commit");
  expect(listTasks(simulation).map(({ id }) => id)).toEqual(taskIds);
  expect(simulation.settle().backups).toMatchObject([{ image: "postgres:16" }]);
});
