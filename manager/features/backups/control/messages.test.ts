import { expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import type { JobReport } from "../../../../model/backup/job.ts";
import { asId } from "../../../../model/shared/id.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { hourMs, minuteMs, Simulation } from "./test/simulation.ts";

const dump = ["skein.backup.command=dump", "skein.backup.restore-command=load", "skein.backup.volumes=data"];
const killed: JobReport = { state: "failed", error: "the dump command exited with code 137" };

function report(simulation: Simulation, id: string, report: JobReport): void {
  simulation.run({ kind: "reportBackupJob", id, jobId: simulation.getRun(id).job?.id ?? "", report });
}

function advance(simulation: Simulation, ms: number): void {
  simulation.leader.now += ms;
  simulation.run({ kind: "advanceBackups", leaderId: simulation.leaderId });
}

test("names the repository lock when a run that waits for the lock rejects another run or times out", () => {
  const simulation = new Simulation().deploy("skein.backup.timeout=5m");
  const id = simulation.backUp();
  simulation.stepUntil(id, "commit");
  const message = "waiting: process 7 on w2 has held the repository lock";
  report(simulation, id, { state: "running", message });
  expect(() => simulation.backUp()).toThrow("is in progress (process 7 on w2 has held the repository lock)");
  advance(simulation, 5 * minuteMs);
  expect(simulation.getRun(id).error).toContain(`(skein.backup.timeout); it was ${message}`);
});

test("names the wait for a slot when a scheduled backup rejects a manual backup", () => {
  const simulation = new Simulation().deploy("skein.backup.schedule=@daily");
  const others = ["a", "b"].map((name) => {
    simulation.node("w1").volumes.set(name, 1);
    const spec = serviceSpec(name, [`volume=${name}:/data`, "skein.backup.to=offsite"]);
    simulation.settle().run({ kind: "createService", spec });
    return assertPresent(simulation.settle().state.serviceByName(name), name).id;
  });
  simulation.wait(12 * hourMs - minuteMs);
  for (const id of others) simulation.run({ kind: "backUpService", id });
  advance(simulation, minuteMs);
  expect(() => simulation.backUp()).toThrow("has not started, because the node is busy with other backups");
});

test("names the drain when it kills a dump, and when it prevents the next dump", () => {
  const simulation = new Simulation().deploy(...dump);
  const id = simulation.backUp();
  simulation.stepUntil(id, "store");
  const { meta, spec } = assertPresent(simulation.state.node(asId("w1")), "w1");
  simulation.run({
    kind: "updateNode",
    id: asId("w1"),
    version: meta.version,
    spec: { ...spec, Availability: "drain" },
  });
  while (simulation.node("w1").containers.size > 0) simulation.step();
  report(simulation, id, killed);
  expect(simulation.getRun(id).error).toContain("the task stopped during the backup, because node w1 was drained");
  expect(() => simulation.settle().backUp()).toThrow('node w1 is drained; run "skein node update');
});

test("points to the memory limit when a dump is killed while its task keeps running", () => {
  const simulation = new Simulation().deploy(...dump);
  const id = simulation.backUp();
  simulation.stepUntil(id, "store");
  report(simulation, id, killed);
  expect(simulation.getRun(id).error).toContain("memory limit");
});
