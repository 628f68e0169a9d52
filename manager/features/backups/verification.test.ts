import { expect, test } from "vitest";
import { dayMs, Simulation } from "./control/test/simulation.ts";
import { describeFailedVerification } from "./verification.ts";

/** Passes one weekly verification, and fails the next one. */
function failSecondVerification() {
  const labels = ["skein.backup.schedule=@daily", "skein.backup.verify=@weekly", "skein.backup.keep=2d"];
  const simulation = new Simulation().deploy(...labels).wait(7 * dayMs);
  const verifiedId = simulation.runs.find(({ kind }) => kind === "verify")?.backupId;
  simulation.node("w1").failing = "restore";
  return { simulation: simulation.wait(7 * dayMs), verifiedId };
}

test("keeps the last verified backup until a newer backup passes a verification", () => {
  const { simulation, verifiedId } = failSecondVerification();
  simulation.run({ kind: "pruneBackups", id: simulation.service.id, includesRecent: true });
  expect(simulation.settle().backups.map(({ id }) => id)).toContain(verifiedId);
  simulation.node("w1").failing = undefined;
  expect(simulation.wait(8 * dayMs).backups.map(({ id }) => id)).not.toContain(verifiedId);
});

test("warns about the backups since the last verified backup, and names that backup", () => {
  const { simulation, verifiedId } = failSecondVerification();
  const { state, service, backups } = simulation;
  const warning = expect.stringContaining(`--backup ${verifiedId}`);
  expect(
    backups
      .toSorted((left, right) => left.time - right.time)
      .map((backup) => describeFailedVerification(state, { service, slot: 1 }, backup, backups)),
  ).toEqual([[], [warning], [warning]]);
});

test("keeps the last verified backup after the service is removed and deployed again", () => {
  const { simulation, verifiedId } = failSecondVerification();
  const { id, spec } = simulation.service;
  simulation.run({ kind: "removeService", id });
  simulation.wait(60_000).run({ kind: "createService", spec });
  simulation.settle().run({ kind: "pruneBackups", id: simulation.service.id, includesRecent: true });
  expect(simulation.settle().backups.map((backup) => backup.id)).toContain(verifiedId);
});

test("runs the verify command before a dump replaces the service's data", () => {
  const settings = ["command=dump", "restore-command=load", "verify-command=check", "volumes=data"];
  const simulation = new Simulation().deploy(...settings.map((setting) => `skein.backup.${setting}`));
  simulation.backUp();
  const id = simulation.settle().restore("restoreService", "w1");
  simulation.stepUntil(id, "restore");
  expect(simulation.getRun(id).job?.spec).toMatchObject({ trialCommand: "check", precedesInstall: true });
});
