import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { dayMs, hourMs, Simulation } from "./control/test/simulation.ts";
import { requireContinuedData } from "./earlier-data.ts";

const dump = ["skein.backup.dump=postgres", "skein.backup.volumes=data"];

function selectDefault({ backups, leader }: Simulation): void {
  requireContinuedData(backups, backups[0] ?? expect.unreachable(), { command: "restore", now: leader.now });
}

/** The service loses its node, and starts on empty volumes. Returns the ID of the last backup with its data. */
function startEmpty(simulation: Simulation): string {
  const { id } = simulation.wait(dayMs).backups[0] ?? expect.unreachable();
  simulation.setStatus("w1", "down");
  simulation.run({ kind: "removeNode", id: asId("w1"), force: true });
  for (const name of ["data", "wal"]) {
    simulation.run({ kind: "forgetVolume", name, nodeId: asId("w1") });
    simulation.node("m1").volumes.set(name, 1);
  }
  return id;
}

test.each([[[]], [dump]])("offers the earlier data with %j for 14 days after a start on empty volumes", (options) => {
  const simulation = new Simulation().deploy("skein.backup.keep=2l", ...options);
  const id = startEmpty(simulation);
  expect(() => selectDefault(simulation.wait(dayMs))).toThrow(`run "restore --backup ${id}"`);
  expect(() => selectDefault(simulation.wait(12 * dayMs))).toThrow(`run "restore --backup ${id}"`);
  selectDefault(simulation.wait(2 * dayMs));
  expect(simulation.backups.map((backup) => backup.id)).not.toContain(id);
});

test.each([
  ["a manual backup of the new data", (simulation: Simulation) => simulation.backUp()],
  ["a restore", (simulation: Simulation) => simulation.restore("restoreService", "m1", simulation.backups.at(-1))],
])("selects the newest backup again after %s", (_, confirm) => {
  const simulation = new Simulation().deploy();
  startEmpty(simulation);
  const id = confirm(simulation.wait(dayMs));
  expect(simulation.wait(dayMs).getRun(id).state).toBe("complete");
  selectDefault(simulation);
});

test("selects the newest backup after a recovery, and after a volume is added", () => {
  const simulation = new Simulation().deploy().wait(hourMs);
  simulation.setStatus("w1", "down");
  simulation.settle().restore("recoverService", "w2");
  selectDefault(simulation.wait(dayMs));
  simulation.node("w2").volumes.set("uploads", 1);
  simulation.settle().update("volume+=uploads:/uploads");
  selectDefault(simulation.wait(dayMs));
  expect(simulation.backups[0]?.parts).toHaveLength(3);
});
