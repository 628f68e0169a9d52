import { expect, test } from "vitest";
import { findBackups } from "../../../../model/backup/stored-backup.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { firstBackupDelayMs } from "../first-backup.ts";
import { hourMs, Simulation, targetSettings } from "./test/simulation.ts";

test("backs up the data and the cluster state once, soon after a default target is added", () => {
  const simulation = new Simulation();
  const names = ["db", "files", "mail", "wiki"];
  for (const name of names) simulation.node("w1").volumes.set(name, 1);
  simulation.settle();
  for (const name of names)
    simulation.run({ kind: "createService", spec: serviceSpec(name, [`volume=${name}:/data`]) });
  const target = {
    ...targetSettings,
    url: "s3:other/b",
    isDefault: true,
    clusterState: { schedule: "@daily" },
  } as const;
  simulation.wait(hourMs).run({ kind: "addBackupTarget", id: "other", target });
  expect(simulation.wait(firstBackupDelayMs - 1).runs).toEqual([]);
  let mostAtOnce = 0;
  simulation.onStep = () => {
    mostAtOnce = Math.max(mostAtOnce, simulation.runs.filter((run) => run.service && run.step === "store").length);
  };
  const countBackups = (): readonly number[] =>
    [...names, undefined].map((name) => findBackups(simulation.target.snapshots, name).length);
  simulation.wait(1);
  expect([countBackups(), mostAtOnce]).toEqual([[1, 1, 1, 1, 1], 2]);
  simulation.wait(hourMs);
  expect(countBackups()).toEqual([1, 1, 1, 1, 1]);
});

test.each([
  ["its schedule is off", ["skein.backup.schedule=off"]],
  ["it is stopped for its backups at a chosen time", ["skein.backup.schedule=@daily", "skein.backup.mode=stop"]],
  ["it has no replica", ["replicas=0"]],
])("makes no early backup of a service if %s", (_, options) => {
  expect(new Simulation().deploy(...options).wait(hourMs).runs).toEqual([]);
});

test("makes no early backup after a manual backup, even if that backup was cancelled", () => {
  const simulation = new Simulation().deploy();
  simulation.run({ kind: "cancelBackupRun", id: simulation.backUp() });
  expect(simulation.wait(hourMs).backups).toEqual([]);
});
