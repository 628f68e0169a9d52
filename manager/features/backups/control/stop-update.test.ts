import { expect, test } from "vitest";
import { getRequestedService } from "../../../../model/release/hold.ts";
import { automaticUpdateAuthor } from "../../../../model/service/follow.ts";
import { everyLoss } from "../../../../model/shared/loss-names.ts";
import { isRunning } from "../../../../model/task/task.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { describeFailedBackup } from "../rollout-warning.ts";
import { minuteMs, Simulation } from "./test/simulation.ts";

const deploy = (...options: readonly string[]): Simulation =>
  new Simulation().deploy("image=postgres:16", "skein.backup.schedule=off", ...options);

function listRunning({ state }: Simulation): readonly (readonly [string, string])[] {
  return [...state.tasks()].filter(isRunning).map(({ id, spec }) => [id, spec.ContainerSpec.Image]);
}

function upgrade(simulation: Simulation, envelope: { accept?: readonly string[]; by?: string } = {}): void {
  const { id, meta, spec } = getRequestedService(simulation.service);
  const update = { id, version: meta.version, spec: serviceSpec("db", ["image=postgres:17"], spec), by: "root" };
  simulation.run({ kind: "updateService", ...update, registryAuthFrom: "spec", rollback: false, ...envelope });
}

function failBackup(simulation: Simulation): string | undefined {
  const [{ id } = expect.unreachable()] = simulation.state.unfinishedBackupRuns();
  simulation.stepUntil(id, "store");
  const report = { state: "failed", error: "restic backup: connection refused" } as const;
  simulation.run({ kind: "reportBackupJob", id, jobId: simulation.getRun(id).job?.id ?? "", report });
  return listRunning(simulation.wait(minuteMs))[0]?.[1];
}

test.each([[[]], [["skein.release.command=migrate"]]])(
  "rolls back an update with %j without touching the task if its backup fails",
  (options) => {
    const simulation = deploy();
    const before = listRunning(simulation);
    simulation.update("image=postgres:17", ...options);
    failBackup(simulation);
    expect(listRunning(simulation)).toEqual(before);
    expect(simulation.service.updateStatus).toMatchObject({
      state: "rollback_completed",
      message: expect.stringContaining("the backup before the new image has failed"),
    });
  },
);

test("rolls back an update that has waited for a running backup if that backup fails", () => {
  const simulation = deploy();
  simulation.stepUntil(simulation.backUp(), "store");
  upgrade(simulation);
  expect(failBackup(simulation)).toBe("postgres:16");
});

test("refuses the next attempt, and continues without the backup once the user accepts that", () => {
  const simulation = deploy();
  upgrade(simulation);
  failBackup(simulation);
  expect(() => upgrade(simulation)).toThrow("may get the image postgres:17 without a backup");
  upgrade(simulation, { accept: [everyLoss] });
  expect(failBackup(simulation)).toBe("postgres:17");
  expect(describeFailedBackup(simulation.state, getRequestedService(simulation.service))).toContain(
    "continued without it",
  );
});

test("never continues an automatic update without the backup", () => {
  const simulation = deploy();
  upgrade(simulation);
  failBackup(simulation);
  upgrade(simulation, { accept: [everyLoss], by: automaticUpdateAuthor });
  expect(failBackup(simulation)).toBe("postgres:16");
});

test.each([
  [50, "postgres:17"],
  [70, "postgres:16"],
])("needs no consent %i minutes after a manual backup, and ends with %s if the backup fails", (minutes, image) => {
  const simulation = deploy();
  upgrade(simulation);
  failBackup(simulation);
  simulation.backUp();
  upgrade(simulation.wait(minutes * minuteMs));
  expect(failBackup(simulation)).toBe(image);
});

const members = ["hostname=db-{{.Task.Slot}}", "volume=data{{.Task.Slot}}:/var/lib/postgresql/data", "replicas=2"];

function listImages({ state }: Simulation): readonly string[] {
  const tasks = [...state.tasks()].filter(isRunning).sort((left, right) => left.slot - right.slot);
  return tasks.map(({ spec }) => spec.ContainerSpec.Image);
}

function failBackupOf(simulation: Simulation, slot: number): void {
  const { id } = [...simulation.state.unfinishedBackupRuns()].find((run) => run.slot === slot) ?? expect.unreachable();
  while (simulation.getRun(id).job === undefined) expect(simulation.step()).toBe(true);
  const report = { state: "failed", error: "restic backup: connection refused" } as const;
  simulation.run({ kind: "reportBackupJob", id, jobId: simulation.getRun(id).job?.id ?? "", report });
  simulation.wait(minuteMs);
}

test("starts no added replica before the backups, so that a failed backup can still roll back", () => {
  const simulation = deploy(...members);
  simulation.update("image=postgres:17", "replicas=3");
  expect([...simulation.state.tasks()].map(({ slot }) => slot)).toEqual([1, 2]);
  failBackupOf(simulation, 2);
  expect(simulation.service.updateStatus?.state).toBe("rollback_completed");
  expect(listImages(simulation)).not.toContain("postgres:17");
});

test("grows a set whose backups stop its members", () => {
  const simulation = deploy(...members, "skein.backup.mode=stop");
  simulation.update("image=postgres:17", "replicas=3");
  expect(listImages(simulation.wait(minuteMs))).toEqual(["postgres:17", "postgres:17", "postgres:17"]);
  expect(simulation.backups).toHaveLength(2);
});

/** The first member gets the new image when it starts after its own backup, so the update cannot roll back. */
function pauseUpdate(): Simulation {
  const simulation = deploy(...members, "skein.backup.mode=stop", "skein.min-available=1");
  simulation.update("image=postgres:17");
  while (!listImages(simulation).includes("postgres:17")) expect(simulation.step()).toBe(true);
  failBackupOf(simulation, 2);
  expect(simulation.service.updateStatus?.state).toBe("paused");
  return simulation;
}

test.each<[string, (simulation: Simulation) => void]>([
  ["the same spec", (simulation) => simulation.update()],
  ["a new label", (simulation) => simulation.update("label=team=shop")],
  ["a new variable", (simulation) => simulation.update("env=LEVEL=debug")],
  [
    "a stack rollback that keeps the image",
    (simulation) => {
      const { id, spec } = getRequestedService(simulation.service);
      simulation.run({ kind: "restoreStackService", id, spec, to: 1 });
    },
  ],
])("backs up again when %s resumes an update that a failed backup has paused", (_, resume) => {
  const simulation = pauseUpdate();
  resume(simulation);
  failBackupOf(simulation, 2);
  expect([simulation.service.updateStatus?.state, listImages(simulation)[1]]).toEqual(["paused", "postgres:16"]);
  simulation.update();
  expect(listImages(simulation.wait(minuteMs))).toEqual(["postgres:17", "postgres:17"]);
  expect(simulation.backups.map(({ slot }) => slot)).toContain(2);
});

test("continues a paused update without the backup if the user follows its advice", () => {
  const simulation = pauseUpdate();
  expect(simulation.service.updateStatus?.message).toContain("with skein.backup=off and --yes");
  const { id, meta, spec } = getRequestedService(simulation.service);
  const update = { id, version: meta.version, spec: serviceSpec("db", ["label=skein.backup=off"], spec) };
  simulation.run({ kind: "updateService", ...update, registryAuthFrom: "spec", rollback: false, accept: [everyLoss] });
  expect(listImages(simulation.wait(minuteMs))).toEqual(["postgres:17", "postgres:17"]);
});

test("does not warn about the backups of an earlier attempt", () => {
  const simulation = deploy(...members);
  simulation.update("image=postgres:17");
  failBackupOf(simulation, 1);
  simulation.backUp();
  upgrade(simulation.wait(minuteMs));
  expect(listImages(simulation.wait(minuteMs))).toEqual(["postgres:17", "postgres:17"]);
  expect(describeFailedBackup(simulation.state, getRequestedService(simulation.service))).toBeUndefined();
});
