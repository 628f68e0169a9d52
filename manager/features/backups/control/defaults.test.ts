import { expect, test } from "vitest";
import { findBackups } from "../../../../model/backup/stored-backup.ts";
import { asId } from "../../../../model/shared/id.ts";
import { everyLoss } from "../../../../model/shared/loss-names.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { findProblems } from "../../../problems/problem.ts";
import { createDraft } from "../../../store/draft.ts";
import { chooseDefaultTarget } from "../../../store/migration/backup-target.ts";
import { dayMs, Simulation, targetSettings } from "./test/simulation.ts";

/** Creates the service db with data on w1, and with no backup label unless `options` has one. */
function deploy(...options: readonly string[]): Simulation {
  const simulation = new Simulation();
  simulation.node("w1").volumes.set("data", 1);
  simulation.settle().run({ kind: "createService", spec: serviceSpec("db", ["volume=data:/data", ...options]) });
  return simulation.settle();
}

function setDefault(simulation: Simulation, isDefault = true): Simulation {
  const version = simulation.state.backupTarget("offsite")?.meta.version ?? 0;
  const target = { ...targetSettings, ...(isDefault && { isDefault }) };
  simulation.run({ kind: "updateBackupTarget", id: "offsite", version, target });
  return simulation.settle();
}

function listProblems({ state, leader }: Simulation): readonly string[] {
  return findProblems(state, leader.now).flatMap(({ id, command }) => (/^(backup|verify)/.test(id) ? command : []));
}

function countRuns({ runs }: Simulation, kind: string): number {
  return runs.filter((run) => run.kind === kind && run.state === "complete").length;
}

test("lists data without a default target as a problem, and then backs it up daily and verifies it weekly", () => {
  const simulation = deploy().wait(2 * dayMs);
  expect(listProblems(simulation)).toEqual(["skein backup target update --default offsite"]);
  expect(simulation.runs).toEqual([]);
  setDefault(simulation).wait(7 * dayMs);
  expect([simulation.backups.length, countRuns(simulation, "verify")]).toEqual([7, 1]);
  expect(listProblems(simulation)).toEqual([]);
  simulation.restore("restoreService", "w1");
  expect(countRuns(simulation.settle(), "restore")).toBe(1);
});

test.each([
  ["skein.backup=off"],
  ["skein.backup=off", "skein.backup.to=offsite"],
  ["skein.volume-affinity=off"],
  ["volume=data:/run/app"],
  ["volume=data:/data:ro"],
])("neither backs up nor reports a service with %j", (...options) => {
  const simulation = deploy(...options);
  expect(listProblems(simulation)).toEqual([]);
  expect(setDefault(simulation).wait(2 * dayMs).runs).toEqual([]);
});

test("schedules a service that names only a target, unless its schedule is off", () => {
  expect(deploy("skein.backup.to=offsite").wait(2 * dayMs).backups).toHaveLength(3);
  expect(deploy("skein.backup.to=offsite", "skein.backup.schedule=off").wait(2 * dayMs).backups).toEqual([]);
});

test("removes only the backups that were made under the default retention", () => {
  const simulation = setDefault(deploy("skein.backup.keep=all")).wait(20 * dayMs);
  const older = simulation.backups.map(({ id }) => id);
  expect(older).toHaveLength(21);
  simulation.update("label=skein.backup.keep");
  const ids = simulation.wait(40 * dayMs).backups.map(({ id }) => id);
  expect(ids).toEqual(expect.arrayContaining(older));
  // 7 days, 2 more weeks, and the end of March.
  expect(ids.length - older.length).toBe(10);
});

test("backs up the cluster state under the default retention", () => {
  const simulation = new Simulation();
  const draft = createDraft(simulation.state);
  chooseDefaultTarget(draft, 0);
  const { meta, isDefault, clusterState } = draft.backupTarget("offsite") ?? expect.unreachable();
  expect([isDefault, clusterState]).toEqual([true, { schedule: "@daily" }]);
  const target = { ...targetSettings, ...(clusterState && { clusterState }) };
  simulation.run({ kind: "updateBackupTarget", id: "offsite", version: meta.version, target });
  expect(findBackups(simulation.wait(20 * dayMs).target.snapshots, undefined)).toHaveLength(9);
});

test("verifies each backup of the cluster state by reading it back", () => {
  const simulation = new Simulation();
  const { id = "" } = simulation.run({ kind: "backUpCluster", id: "offsite" });
  simulation.stepUntil(id, "commit");
  expect(simulation.getRun(id).job?.spec).toHaveProperty("readsBack", true);
  expect(simulation.settle().state.backupSchedule("cluster/offsite")?.slots[0]?.lastVerifiedAt).toBe(
    simulation.leader.now,
  );
});

test("makes no target the default in an upgrade when there are several targets", () => {
  const simulation = new Simulation();
  simulation.run({ kind: "addBackupTarget", id: "customer", target: { ...targetSettings, url: "s3:other/b" } });
  const draft = createDraft(simulation.state);
  chooseDefaultTarget(draft, 0);
  expect(draft.empty).toBe(true);
});

test.each([
  [[], [15_000]],
  [["skein.backup.schedule=@daily"], [15_000, 300_000]],
  [["skein.backup.max-downtime=2m"], [120_000]],
])("limits the pauses of the first backup and of later backups with %j to %j ms", (options, expected) => {
  const simulation = setDefault(deploy(...options));
  const limits = new Set<number | undefined>();
  simulation.onStep = () => {
    for (const { job } of simulation.runs) if (job?.spec.kind === "volumes") limits.add(job.spec.pause?.maxMs);
  };
  simulation.wait(dayMs);
  expect([...limits]).toEqual(expected);
});

test("keeps one default target, and rejects its removal while it has default backups", () => {
  const simulation = setDefault(deploy()).wait(dayMs);
  const remove = (): unknown => simulation.run({ kind: "removeBackupTarget", id: "offsite" });
  expect(remove).toThrow("is the default target, and has the backups of service db");
  const target = { ...targetSettings, url: "s3:other/b", isDefault: true } as const;
  simulation.run({ kind: "addBackupTarget", id: "other", target });
  expect(remove).toThrow("has the only backups of db");
  expect(
    simulation
      .settle()
      .wait(dayMs)
      .runs.findLast(({ kind }) => kind === "backup")?.target,
  ).toBe("other");
  remove();
});

test("counts backup: off as a loss, but not the removal of a label that names the default target", () => {
  const simulation = setDefault(deploy("skein.backup.to=offsite"));
  const update = (option: string): void => {
    const { id, meta, spec } = simulation.service;
    const change = { id, version: meta.version, spec: serviceSpec("db", [option], spec), by: "root" };
    simulation.run({ kind: "updateService", ...change, registryAuthFrom: "spec", rollback: false });
  };
  update("label=skein.backup.to");
  expect(() => update("skein.backup=off")).toThrow("loses the backups of data");
});

test.each([
  [[], ["data"], ["data", "uploads"]],
  [["skein.backup.dump=postgres", "skein.backup.volumes=data"], ["data"], ["data"]],
])("with %j, counts a new volume as backed up only once a backup contains it", (options, before, after) => {
  const simulation = setDefault(deploy(...options)).wait(dayMs);
  const listVolumes = (): unknown => simulation.state.backupSchedule(simulation.service.id)?.slots[1]?.volumes;
  simulation.node("w1").volumes.set("uploads", 1);
  simulation.settle().update("volume+=uploads:/uploads");
  simulation.settle();
  expect(listVolumes()).toEqual(before);
  simulation.wait(dayMs);
  expect(listVolumes()).toEqual(after);
});

test("restores the dump of a preset in a scratch container without a trial, and verifies it with a check", () => {
  const simulation = setDefault(deploy("skein.backup.dump=mariadb"));
  const jobs = new Map<string, unknown>();
  simulation.onStep = () => {
    for (const { job, scratchTask } of simulation.listJobs(asId("w1")))
      if (job.kind === "restore" && scratchTask)
        jobs.set(`${job.precedesInstall}`, job.checkCommand ?? job.trialCommand);
  };
  simulation.wait(7 * dayMs).restore("restoreService", "w1");
  simulation.settle();
  expect([...jobs.values()]).toEqual([expect.stringContaining("mariadb-dump"), undefined]);
});

test.each<[string, object, string | undefined]>([
  ["ends the default backups", { isDefault: undefined }, "accept=backups:db"],
  ["ends the backups of the cluster state", { clusterState: undefined }, "accept=backups:offsite+cluster"],
  ["shortens their retention", { clusterState: { schedule: "@daily", keep: "1d" } }, "keeps only 1d"],
  ["keeps them longer", { clusterState: { schedule: "@hourly", keep: "365d" } }, undefined],
])("checks a target update that %s for losses", (_, change, refusal) => {
  const simulation = setDefault(deploy()).wait(2 * dayMs);
  const update = (settings: object, accept: readonly string[] = []): void => {
    const version = simulation.state.backupTarget("offsite")?.meta.version ?? 0;
    const target = { ...targetSettings, isDefault: true, clusterState: { schedule: "@daily" }, ...settings };
    simulation.run({ kind: "updateBackupTarget", id: "offsite", version, target, by: "root", accept });
  };
  update({});
  if (refusal !== undefined) expect(() => update(change)).toThrow(refusal);
  update(change, refusal === undefined ? [] : [everyLoss]);
});
