import { describe, expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import { omit } from "../../../../base/collections.ts";
import type { DirectoryInfo } from "../../../../model/backup/directory.ts";
import type { JobReport } from "../../../../model/backup/job.ts";
import { type BackupRun, getRunSubject } from "../../../../model/backup/run.ts";
import { newMeta } from "../../../../model/cluster/meta.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { parseJobReport } from "../../../../model/parse/backup/messages.ts";
import { asId } from "../../../../model/shared/id.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { findProblems } from "../../../problems/problem.ts";
import { createDraft } from "../../../store/draft.ts";
import { recordRepositories } from "../../../store/migration/backup-target.ts";
import { getRepositoryExpectation } from "../known-repositories.ts";
import { managerFeature } from "../manager.ts";
import { findServiceBackupProblems } from "../problems.ts";
import { planCommitChecks } from "../verification.ts";
import { advanceBackups } from "./advance.ts";
import { applyFindings } from "./findings.ts";
import { queuePruning } from "./prune.ts";
import { listUnfinishedRuns } from "./runs.ts";
import { rememberRepository } from "./targets.ts";
import { dayMs, hourMs, minuteMs, Simulation, targetSettings } from "./test/simulation.ts";

const daily = "skein.backup.schedule=@daily";

const listProblems = ({ state, leader }: Simulation): readonly string[] =>
  findProblems(state, leader.now).flatMap(({ title }) => (/backup/.test(title) ? [title] : []));

function withBackup(...options: readonly string[]): Simulation {
  const simulation = new Simulation().deploy(...options);
  simulation.backUp();
  return simulation.settle();
}

function addService(simulation: Simulation, name: string, stack: string, ...options: readonly string[]): void {
  const volume = `${stack}_${name}`;
  simulation.node("w1").volumes.set(volume, 1);
  const common = [`volume=${volume}:/data`, "skein.backup.to=offsite", `label=com.docker.stack.namespace=${stack}`];
  simulation.settle().run({ kind: "createService", spec: serviceSpec(volume, [...common, ...options]) });
  simulation.settle();
}

function backUp(simulation: Simulation, name: string): string {
  return (
    simulation.run({ kind: "backUpService", id: assertPresent(simulation.state.serviceByName(name), name).id }).id ?? ""
  );
}

/** Returns the run's first job, and lets the run finish. */
function getJob(simulation: Simulation, id: string, step: BackupRun["step"] = "store") {
  simulation.stepUntil(id, step);
  const job = simulation.getRun(id).job?.spec;
  simulation.settle();
  return job;
}

/** Makes a backup whose `store` job ends with these changes to the node's report. */
function backUpWithReport(simulation: Simulation, changes: Partial<JobReport>): BackupRun {
  const id = simulation.backUp();
  simulation.stepUntil(id, "store");
  const jobId = simulation.getRun(id).job?.id ?? "";
  while (simulation.node("w1").getReport(jobId) === undefined) simulation.step();
  const report = { ...assertPresent(simulation.node("w1").getReport(jobId), "a report"), ...changes };
  simulation.run({ kind: "reportBackupJob", id, jobId, report });
  return simulation.settle().getRun(id);
}

describe("known repositories", () => {
  const updateTarget = (simulation: Simulation, changes: { createRepository?: string; url?: string }): void => {
    const { url = targetSettings.url, ...rest } = changes;
    const version = simulation.state.backupTarget("offsite")?.meta.version ?? 0;
    simulation.run({ kind: "updateBackupTarget", id: "offsite", version, target: { ...targetSettings, url }, ...rest });
  };

  test("lets only the first backup create a repository, even after the service or the target was changed", () => {
    const simulation = new Simulation().deploy();
    expect(getJob(simulation, simulation.backUp())).toHaveProperty("expects", { target: "offsite", siblings: [] });
    updateTarget(simulation, {});
    simulation.run({ kind: "removeService", id: simulation.service.id });
    simulation.wait(minuteMs).deploy();
    expect(getJob(simulation, simulation.backUp())).toHaveProperty("expects", { target: "offsite", exists: true });
  });

  test("requires the other repositories for a first backup, and remembers the repository of the cluster state", () => {
    const simulation = withBackup();
    const backUpCluster = () => getJob(simulation, simulation.run({ kind: "backUpCluster", id: "offsite" }).id ?? "");
    expect(backUpCluster()).toMatchObject({ expects: { siblings: ["services/db"] } });
    expect(backUpCluster()).toMatchObject({ expects: { exists: true } });
  });

  test("requires the repository in the second pass of a backup that stops the task", () => {
    const simulation = withBackup("skein.backup.mode=stop");
    expect(getJob(simulation, simulation.backUp())).toMatchObject({ expects: { exists: true } });
  });

  test.each(["backupRun", "backupSchedule"] as const)(
    "recognizes an older version's repository without any %s",
    (table) => {
      const simulation = withBackup();
      const draft = createDraft(simulation.state);
      draft.put("backupTarget", omit(assertPresent(draft.backupTarget("offsite"), "the target"), ["repositories"]));
      if (table !== "backupRun") recordRepositories(draft, 0);
      for (const { id } of [...draft.all(table)]) draft.drop(table, id);
      expect(getRepositoryExpectation(draft, assertPresent(simulation.runs[0], "a run")).exists).toBe(true);
    },
  );

  test.each([{ createRepository: "services/db" }, { createRepository: "all" }, { url: "/new" }])(
    "lets one backup create the repository again after the update %j",
    (changes) => {
      const simulation = withBackup();
      updateTarget(simulation, changes);
      expect(getJob(simulation, simulation.backUp())).not.toHaveProperty("expects.exists");
      expect(getJob(simulation, simulation.backUp())).toHaveProperty("expects.exists", true);
    },
  );

  test("lets a failing replica create the repository once, even if another replica is backed up first", () => {
    const simulation = new Simulation().deploy("label=com.docker.stack.namespace=shop");
    addService(simulation, "files", "shop");
    backUp(simulation, "shop_files");
    simulation.settle();
    expect(backUpWithReport(simulation, { state: "failed", error: "the repository is missing" }).state).toBe("failed");
    updateTarget(simulation, { createRepository: "stacks/shop" });
    expect(getJob(simulation, backUp(simulation, "shop_files"))).not.toHaveProperty("expects.exists");
    expect(getJob(simulation, backUp(simulation, "shop_files"))).toHaveProperty("expects.exists", true);
    expect(getJob(simulation, simulation.backUp())).toHaveProperty("expects", { target: "offsite" });
    expect(getJob(simulation, simulation.backUp())).toHaveProperty("expects.exists", true);
  });

  test("rejects the creation of a repository that no backup uses", () => {
    expect(() => updateTarget(withBackup(), { createRepository: "db" })).toThrow(
      "use one of services/db, cluster, all",
    );
  });

  test("raises an alert when the node doubts that it has written to the right repository", () => {
    const simulation = withBackup();
    expect(backUpWithReport(simulation, { repositoryWarning: "not mounted" }).warnings).toEqual(["not mounted"]);
    expect(listProblems(simulation)).toEqual(["The last backup of db may be in the wrong place"]);
    backUpWithReport(simulation, {});
    expect(listProblems(simulation)).toEqual([]);
  });
});

describe("directory targets", () => {
  const share = { id: "share", mountPoint: "/mnt" };
  const settings = { ...targetSettings, url: "/backups" };

  /** Deploys db on w1. `directories` are what the nodes found when the target was added. */
  function withDirectories(directories: Readonly<Record<string, DirectoryInfo>>, ...options: string[]): Simulation {
    const simulation = new Simulation();
    const entries = Object.entries(directories).map(([id, directory]) => [id, { directory, repositories: [] }]);
    simulation.run({ kind: "removeBackupTarget", id: "offsite" });
    simulation.run({ kind: "addBackupTarget", id: "offsite", target: settings, nodes: Object.fromEntries(entries) });
    return simulation.deploy(...options);
  }

  function getExpectation(simulation: Simulation, node: string, view: View = simulation.state) {
    const subject = getRunSubject("offsite", simulation.service);
    const common = { id: "run", meta: newMeta(0), number: 0, kind: "backup", state: "running", slot: 1 } as const;
    return getRepositoryExpectation(view, { ...subject, ...common, nodeId: asId<"node">(node) });
  }

  function allowLocal(simulation: Simulation): void {
    const version = simulation.state.backupTarget("offsite")?.meta.version ?? 0;
    simulation.run({ kind: "updateBackupTarget", id: "offsite", version, target: { ...settings, allowsLocal: true } });
  }

  test.each([{}, { mountPoint: "/mnt" }])(
    "lets each node create the repository once in its own directory %j",
    (own) => {
      const simulation = withDirectories({ m1: own.mountPoint ? { ...own, id: "m1" } : own });
      backUpWithReport(simulation, { directory: { ...own, id: "w1" } });
      expect(getExpectation(simulation, "w1").exists).toBe(true);
      expect(getExpectation(simulation, "w1").lastBackup).toBeDefined();
      expect(getExpectation(simulation, "w2")).toEqual({
        target: "offsite",
        siblings: [],
        directoryIds: ["w1"],
        ...own,
      });
      expect(listProblems(simulation)).toEqual(["The backups of db are on the node's own disk"]);
      allowLocal(simulation);
      expect(getExpectation(simulation, "w2")).toEqual({ target: "offsite", siblings: [], directoryIds: ["w1"] });
      expect(listProblems(simulation)).toEqual([]);
    },
  );

  test("expects the previous backup on another node if that backup was written to a share", () => {
    const simulation = withDirectories({ m1: share, w2: {} });
    backUpWithReport(simulation, { directory: share });
    expect(getExpectation(simulation, "w2").lastBackup).toBeDefined();
  });

  test("takes the nodes of an older version's backups from the run history", () => {
    const simulation = withDirectories({});
    backUpWithReport(simulation, {});
    const draft = createDraft(simulation.state);
    draft.put("backupTarget", omit(assertPresent(draft.backupTarget("offsite"), "it"), ["repositories", "nodes"]));
    recordRepositories(draft, 0);
    const list = () => ["w1", "w2"].map((node) => getExpectation(simulation, node, draft).exists);
    expect(list()).toEqual([true, undefined]);
    for (const { id } of simulation.runs) draft.drop("backupRun", id);
    expect(list()).toEqual([true, undefined]);
  });

  test("requires the repository on every node that has seen the share, and raises no alert", () => {
    const simulation = withDirectories({ w1: share, w2: share });
    expect(backUpWithReport(simulation, { directory: share })).not.toHaveProperty("warnings");
    expect([getExpectation(simulation, "w2").exists, listProblems(simulation)]).toEqual([true, []]);
  });

  test.each<[Record<string, DirectoryInfo>, string | undefined]>([
    [{ m1: {}, w2: share }, "/mnt"],
    [{ m1: share }, "/mnt"],
    [{ m1: {}, w1: { ...share, isNetwork: true } }, "/mnt"],
    [{ m1: share, w1: share, w2: {}, w3: {} }, "/mnt"],
    [{ m1: {}, w1: share }, undefined],
    [{}, undefined],
  ])("expects a mount for the first backup on w2 after the nodes reported %j: %s", (directories, mountPoint) => {
    expect(getExpectation(withDirectories(directories), "w2").mountPoint).toBe(mountPoint);
  });

  test("expects a mount below /mnt, unless the target already has backups without a mount or an admin allows that", () => {
    const simulation = withDirectories({ w1: {}, w2: {} });
    const update = (changes: { readonly allowsLocal?: true }): void => {
      const version = simulation.state.backupTarget("offsite")?.meta.version ?? 0;
      const target = { ...settings, url: "/mnt/nas/backups", ...changes };
      simulation.run({ kind: "updateBackupTarget", id: "offsite", version, target });
    };
    update({ allowsLocal: true });
    expect(getExpectation(simulation, "w1").mountPoint).toBeUndefined();
    update({});
    expect(getExpectation(simulation, "w1").mountPoint).toBe("/mnt");
    backUpWithReport(simulation, {});
    expect(getExpectation(simulation, "w2").mountPoint).toBeUndefined();
  });

  test("prunes each node's directory", () => {
    const simulation = withDirectories({}, "skein.backup.keep=1l");
    backUpWithReport(simulation, { directory: { id: "w1" } });
    const draft = createDraft(simulation.state);
    const context = { now: 0, mint: <Kind extends string>() => asId<Kind>(`run${[...draft.backupRuns()].length}`) };
    const run = assertPresent(simulation.runs[0], "a run");
    rememberRepository(draft, { ...run, nodeId: asId<"node">("w2"), directory: { id: "w2" } });
    const listNodes = () => listUnfinishedRuns(draft).map(({ nodeId }) => nodeId);
    queuePruning(draft, run, context);
    expect(listNodes()).toEqual(["w1"]);
    queuePruning(draft, omit(run, ["nodeId"]), context);
    expect(listNodes()).toEqual(["w1", "w2"]);
  });
});

test("raises an alert from a failed manual backup of the cluster state until the next backup succeeds", () => {
  const simulation = new Simulation();
  const backUpCluster = (failing: string | undefined): readonly string[] => {
    simulation.node("m1").failing = failing;
    simulation.run({ kind: "backUpCluster", id: "offsite" });
    return listProblems(simulation.wait(30 * dayMs));
  };
  expect(backUpCluster("state")).toEqual(["The last backup of the cluster state to offsite failed"]);
  expect(backUpCluster(undefined)).toEqual([]);
});

test("keeps the output of a failed command out of alerts", () => {
  const simulation = withBackup();
  const error = "the dump command exited with code 1: postgres://app:s3cr3t@db";
  expect(backUpWithReport(simulation, { state: "failed", error }).error).toBe(error);
  const problems = JSON.stringify(findProblems(simulation.state, simulation.leader.now));
  expect([problems.includes("exited with code 1"), problems.includes("s3cr3t")]).toEqual([true, false]);
});

test("fails a backup whose dump command has printed an error, and keeps that error out of the alert", () => {
  const simulation = withBackup("skein.backup.command=dump|gzip", "skein.backup.volumes=data");
  const { commandError } = parseJobReport({ commandError: "pg_dump: error: connection lost" });
  expect(backUpWithReport(simulation, { commandError }).error).toContain("connection lost");
  expect([simulation.backups.length, listProblems(simulation)]).toEqual([1, ["The last backup of db failed"]]);
  const problems = findServiceBackupProblems(simulation.state, simulation.service, simulation.leader.now);
  expect(JSON.stringify(problems)).not.toContain("connection lost");
  backUpWithReport(simulation, {});
  expect(listProblems(simulation)).toEqual([]);
});

describe("verification", () => {
  test.for([
    "decrypting blob 40f6 failed: ciphertext verification failed",
    "ignoring error for /_data/big: StreamPack: file does not exist",
    "packs from index missing in repo",
    "Unknown blob 579dc9292eeb",
    "load <index/7305ea82e9>: invalid data returned",
  ])("checks every backup until the whole repository is intact after %s", (cause) => {
    const simulation = withBackup();
    const report = (id, step, result) => {
      simulation.stepUntil(id, step);
      const { job } = simulation.runs.find((run) => run.id === id);
      simulation.run({ kind: "reportBackupJob", id, jobId: job.id, report: result });
      return { ...job.spec, error: simulation.settle().runs.find((run) => run.id === id).error };
    };
    const commit = (isIntact) => report(simulation.wait(hourMs).backUp(), "commit", { state: "complete", isIntact });
    const failure = { state: "failed", error: `restic restore failed with exit code 1: ${cause}` };
    expect(report(simulation.restore("restoreService", "w1"), "restore", failure).error).toMatch(
      failure.error.includes("<index/")
        ? /is damaged: run "restic rebuild-index"/
        : /is damaged: .*--backup.*rebuild-index.*--create-repository/,
    );
    for (const isIntact of [false, undefined, true]) {
      expect(listProblems(simulation)).toEqual(["The backup repository of db is damaged"]);
      expect(commit(isIntact)).toMatchObject({ readsBack: true, checksRepository: true });
    }
    expect([listProblems(simulation), commit(undefined).readsBack]).toEqual([[], undefined]);
  });

  test("reads the first backup back after a restore of the cluster state", () => {
    const simulation = withBackup();
    const run = { ...simulation.runs[0], slot: 1 };
    const draft = createDraft(simulation.state);
    expect(planCommitChecks(draft, run)).toEqual({});
    managerFeature.onClusterRestore(draft, simulation.leader.now);
    expect(planCommitChecks(draft, run)).toEqual({ readsBack: true });
  });

  test("reads new backups back until a verification passes again", () => {
    const simulation = withBackup();
    const backUpAfterVerification = (failing) => {
      simulation.node("w1").failing = failing;
      const backups = simulation.backups.slice(0, 1);
      simulation.run({ kind: "verifyBackup", id: simulation.service.id, target: "offsite", backups });
      const id = simulation.settle().wait(hourMs).backUp();
      simulation.stepUntil(id, "commit");
      const findRun = () => simulation.runs.find((run) => run.id === id);
      const { readsBack } = findRun().job.spec;
      simulation.settle();
      return [readsBack, findRun().warnings];
    };
    expect(backUpAfterVerification("restore")).toEqual([true, [expect.stringContaining("last verification failed")]]);
    expect(backUpAfterVerification(undefined)).toEqual([undefined, undefined]);
  });

  test("is rejected at once while the node with the data is down", () => {
    const simulation = withBackup();
    simulation.setStatus("w1", "down");
    const { service, backups } = simulation;
    const verify = () => simulation.run({ kind: "verifyBackup", id: service.id, target: "offsite", backups });
    expect(verify).toThrow(/cannot verify db\.1.*w1.* down/);
  });

  test("keeps the alert about the newest backup when an older backup passes", () => {
    const simulation = withBackup();
    simulation.wait(hourMs).backUp();
    const [newest, older] = simulation.settle().backups;
    const verify = (backup: typeof newest, failing?: string): readonly string[] => {
      simulation.node("w1").failing = failing;
      const backups = [assertPresent(backup, "a backup")];
      simulation.run({ kind: "verifyBackup", id: simulation.service.id, target: "offsite", backups });
      return listProblems(simulation.settle());
    };
    expect([verify(newest, "restore"), verify(older), verify(newest)].map(({ length }) => length)).toEqual([1, 1, 0]);
  });

  test("requires the last good backup when a scheduled verification finds only an older backup", () => {
    const simulation = withBackup("skein.backup.verify=@daily", "skein.backup.schedule=off");
    const { snapshots } = simulation.target;
    const olderSnapshots = [...snapshots];
    simulation.wait(hourMs).backUp();
    const time = simulation.settle().backups[0]?.time;
    simulation.target.snapshots = olderSnapshots;
    const jobs: unknown[] = [];
    simulation.onStep = () => jobs.push(...simulation.listJobs(asId("w1")).map(({ job }) => job));
    simulation.wait(dayMs);
    expect(jobs[0]).toMatchObject({ verifies: { lastBackup: { service: "db", slot: 1, time } } });
  });
});

describe("data outside the volumes", () => {
  const report = { outsideData: [{ kind: "anonymous-volume", path: "/data/db" }] } as const;

  test("rejects the backup until a label accepts leaving the data out", () => {
    const simulation = new Simulation().deploy();
    expect(backUpWithReport(simulation, report).error).toContain("skein.volume-ignore=/data/db");
    expect([simulation.backups, listProblems(simulation)]).toEqual([[], ["The last backup of db failed"]]);
    simulation.update("skein.volume-ignore=/data/db");
    expect(backUpWithReport(simulation.settle(), report)).not.toHaveProperty("warnings");
    expect([simulation.backups.length, listProblems(simulation)]).toEqual([1, []]);
  });

  test("keeps making a dump, and raises an alert until a label accepts leaving the data out", () => {
    const simulation = new Simulation().deploy("skein.backup.command=dump", "skein.backup.volumes=data");
    expect(backUpWithReport(simulation, report)).toMatchObject({
      state: "complete",
      warnings: [expect.stringContaining("/data/db")],
    });
    expect(listProblems(simulation)).toEqual(["The backups of db are incomplete"]);
    simulation.update("skein.volume-ignore=/data/db");
    expect(listProblems(simulation)).toEqual([]);
  });

  test.each([
    ["anonymous-volume", [], "failed"],
    ["anonymous-volume", ["skein.volume-ignore=/db"], "complete"],
    ["bind-mount", [], "complete"],
    ["bind-mount", ["skein.backup.command=a", "skein.backup.restore-command=b", "skein.backup.volumes=data"], "failed"],
  ] as const)("ends a restore that finds data in the %s of a service with %j as %s", (kind, options, state) => {
    const simulation = withBackup(...options);
    const id = simulation.restore("restoreService", "w1");
    simulation.stepUntil(id, "restore");
    const { id: jobId = "", spec } = simulation.getRun(id).job ?? {};
    expect(spec).toHaveProperty("inspects.taskId");
    while (simulation.node("w1").getReport(jobId) === undefined) simulation.step();
    const report = { state: "complete", outsideData: [{ kind, path: "/db" }] } as const;
    simulation.run({ kind: "reportBackupJob", id, jobId, report });
    expect(simulation.settle().getRun(id).state).toBe(state);
  });

  test("restores a dump over other files only after a label accepts that, and says where they are", () => {
    const simulation = withBackup(
      "skein.backup.command=a",
      "skein.backup.restore-command=b",
      "skein.backup.volumes=data",
    );
    const restore = (unreadBytes = 0): BackupRun => {
      const id = simulation.restore("restoreService", "w1");
      simulation.stepUntil(id, "restore");
      const { id: jobId = "", spec } = simulation.getRun(id).job ?? {};
      expect(spec).toHaveProperty("dump.paths", ["/data"]);
      while (simulation.node("w1").getReport(jobId) === undefined) simulation.step();
      const found = parseJobReport({ state: "complete", otherFiles: ["/data/uploads"], unreadBytes });
      simulation.run({ kind: "reportBackupJob", id, jobId, report: found });
      return simulation.settle().getRun(id);
    };
    expect(restore().error).toMatch(/^nothing was changed.*skein.volume-ignore=\/data\/uploads/);
    simulation.update("skein.volume-ignore=/data/uploads");
    expect(restore(7).error).toContain("left the last 7 bytes of the dump unread");
    expect(restore()).toMatchObject({
      state: "complete",
      warnings: [expect.stringMatching(/uploads.*only in the previous volume/)],
    });
  });

  test("raises an alert until the user names the only volume that a dump covers", () => {
    const simulation = withBackup("skein.backup.command=dump");
    expect(listProblems(simulation)).toEqual([expect.stringContaining("contain only a dump")]);
    simulation.update("skein.backup.volumes=data");
    expect(listProblems(simulation)).toEqual([]);
  });

  test("fails a recovery that has loaded a dump while an anonymous volume received files", () => {
    const simulation = withBackup(
      "skein.backup.command=dump",
      "skein.backup.restore-command=load",
      "skein.backup.volumes=data",
    );
    simulation.setStatus("w1", "down");
    const id = simulation.restore("recoverService", "w2");
    simulation.stepUntil(id, "restore");
    const jobId = simulation.getRun(id).job?.id ?? "";
    simulation.run({ kind: "reportBackupJob", id, jobId, report: { state: "complete", ...report } });
    expect(simulation.getRun(id).error).toContain("a dump cannot be restored into /data/db (anonymous volume)");
  });

  test("keeps a backup of empty volumes, and raises an alert", () => {
    const simulation = new Simulation().deploy();
    const run = backUpWithReport(simulation, { outsideData: [{ kind: "container-layer", path: "/" }] });
    expect(run).toMatchObject({ state: "complete", warnings: [expect.stringContaining("skein.volume-ignore=/")] });
    expect(listProblems(simulation)).toEqual(["The backups of db are empty"]);
    simulation.update("skein.volume-ignore=/");
    expect(listProblems(simulation)).toEqual([]);
  });

  test("only warns if the service's schedule does not require all data", () => {
    const simulation = withBackup();
    const id = simulation.backUp();
    simulation.stepUntil(id, "store");
    const draft = createDraft(simulation.state);
    const schedule = assertPresent(draft.backupSchedule(simulation.service.id), "a schedule");
    draft.put("backupSchedule", { ...schedule, requiresAllData: false });
    advanceBackups(draft, { now: simulation.leader.now, mint: () => asId("id"), leaderId: simulation.leaderId });
    const run = { ...simulation.getRun(id), nodeId: asId<"node">("w1") };
    expect(applyFindings(draft, run, { state: "complete", ...report }).warnings).toHaveLength(1);
  });
});

describe("retention", () => {
  const full = { state: "failed", error: "restic backup failed with exit code 1: no space left on device" } as const;
  const prune = (simulation: Simulation, includesRecent: boolean): Simulation => {
    simulation.run({ kind: "pruneBackups", id: simulation.service.id, includesRecent });
    return simulation.settle();
  };

  test("keeps a manual backup for 14 days", () => {
    const simulation = withBackup(daily, "skein.backup.keep=1d");
    const [manual] = simulation.backups;
    expect(simulation.wait(14 * dayMs).backups).toContainEqual(manual);
    expect(simulation.wait(dayMs).backups).not.toContainEqual(manual);
  });

  test("keeps a scheduled backup when a manual backup follows on the same day", () => {
    const simulation = new Simulation().deploy(daily, "skein.backup.keep=7d/4w/6m").wait(dayMs);
    simulation.backUp();
    expect(simulation.settle().backups).toHaveLength(3);
  });

  test("applies a lower retention policy at once only while backups are failing", () => {
    const simulation = new Simulation().deploy(daily, "skein.backup.keep=9l").wait(5 * dayMs);
    simulation.update("skein.backup.keep=4l");
    expect(simulation.settle().backups).toHaveLength(6);
    expect(backUpWithReport(simulation, full).error).toContain("skein backup prune --include-recent db");
    expect(simulation.backups).toHaveLength(4);
    simulation.update("skein.backup.keep=1l");
    expect(simulation.settle().backups).toHaveLength(1);
  });

  test("applies another service's lower retention policy when the target becomes full", () => {
    const simulation = new Simulation().deploy(daily, "skein.backup.keep=9l").wait(5 * dayMs);
    simulation.update("skein.backup.keep=2l");
    addService(simulation, "db", "blog");
    const id = backUp(simulation, "blog_db");
    simulation.stepUntil(id, "store");
    simulation.run({ kind: "reportBackupJob", id, jobId: simulation.getRun(id).job?.id ?? "", report: full });
    expect(simulation.settle().backups).toHaveLength(2);
  });

  test.each([
    "unable to save snapshot: Write: write /tmp/restic-temp-pack-1149040014",
    `Copy: write /var/lib/skein/backup/cache/${"0f".repeat(32)}/index/fb/tmp-1682922453`,
  ])("does not advise removing backups when the node's own disk is full: %s", (cause) => {
    const error = `restic backup failed with exit code 1: ${cause}: no space left on device`;
    expect(backUpWithReport(withBackup(), { state: "failed", error }).error).toBe(
      `${error}; free up disk space on node w1`,
    );
  });

  test("removes the data of a backup that filled the target, even if no snapshot has expired", () => {
    const simulation = withBackup();
    const id = simulation.backUp();
    simulation.stepUntil(id, "store");
    simulation.run({ kind: "reportBackupJob", id, jobId: simulation.getRun(id).job?.id ?? "", report: full });
    expect(getJob(simulation, simulation.runs.at(-1)?.id ?? "", "forget")).toEqual({ kind: "forget", snapshotIds: [] });
  });

  test("raises no alert when a service without backups is pruned", () => {
    const { runs } = prune(new Simulation().deploy(), false);
    expect(runs).toMatchObject([{ state: "complete", warnings: ["no backups were found in target offsite"] }]);
  });

  test("removes recent backups only on request, and never the newest backup", () => {
    const simulation = withBackup("skein.backup.keep=1l");
    const id = simulation.wait(minuteMs).backUp();
    expect(prune(simulation.settle(), false).backups).toHaveLength(2);
    expect(prune(simulation, true).backups).toMatchObject([{ id }]);
  });
});

describe("waiting runs", () => {
  /** Advances only the leader, so that every started job hangs. */
  function hang(simulation: Simulation, ms: number): void {
    simulation.leader.now += ms;
    simulation.run({ kind: "advanceBackups", leaderId: simulation.leaderId });
  }
  const listStates = ({ runs }: Simulation): readonly string[] =>
    runs.filter(({ isScheduled, kind }) => isScheduled && kind === "backup").map(({ state }) => state);

  test("starts another stack's backup while one stack's backup and verification hang", () => {
    const simulation = withBackup();
    addService(simulation, "db", "blog", "skein.backup.schedule=* * * * *");
    simulation.run({ kind: "verifyBackup", id: simulation.service.id, target: "offsite", backups: simulation.backups });
    simulation.backUp();
    hang(simulation, 0);
    hang(simulation, minuteMs);
    expect(listStates(simulation)).toEqual(["running"]);
  });

  test("starts a cluster state backup at once, and a third stack's backup after 15 minutes, while two stacks hang", () => {
    const simulation = new Simulation();
    simulation.leaderId = asId("w1");
    const target = { ...targetSettings, url: "/mnt", clusterState: { schedule: "* * * * *" } };
    simulation.run({ kind: "addBackupTarget", id: "nas", target });
    for (const stack of ["a", "b"]) addService(simulation, "db", stack);
    addService(simulation, "db", "c", "skein.backup.schedule=* * * * *");
    for (const name of ["a_db", "b_db"]) backUp(simulation, name);
    hang(simulation, 0);
    hang(simulation, minuteMs);
    expect(listStates(simulation)).toEqual(["queued", "running"]);
    hang(simulation, 14 * minuteMs);
    expect(listStates(simulation)).toEqual(["running", "running"]);
  });

  test.each([0, -7 * dayMs])("fails a restore whose install step hangs, after a clock jump of %i ms", (jumpMs) => {
    const simulation = withBackup("skein.backup.timeout=2h");
    const id = simulation.restore("restoreService", "w1");
    simulation.stepUntil(id, "install");
    hang(simulation, jumpMs);
    hang(simulation, 2 * hourMs - 1);
    expect(simulation.getRun(id).state).toBe("running");
    hang(simulation, 1);
    expect(simulation.getRun(id).error).toContain("node w1 has not finished replacing the volume data within");
    expect(simulation.wait(minuteMs).node("w1").containers.size).toBe(1);
  });

  test("raises an alert after a wait of an hour, and fails the run after 12 hours", () => {
    const simulation = new Simulation();
    for (const name of ["db", "files"])
      addService(simulation, name, "shop", `skein.backup.timeout=${name === "db" ? 168 : 1}h`);
    const [, id = ""] = ["shop_db", "shop_files"].map((name) => backUp(simulation, name));
    hang(simulation, 0);
    hang(simulation, hourMs - 1);
    expect(listProblems(simulation)).toEqual([]);
    hang(simulation, 1);
    expect(listProblems(simulation)).toEqual(["A backup run of shop_files has been waiting for too long"]);
    hang(simulation, 11 * hourMs);
    expect(simulation.getRun(id).error).toContain("did not start within");
    expect(listProblems(simulation)).toEqual(["The last backup of shop_files failed"]);
  });
});
