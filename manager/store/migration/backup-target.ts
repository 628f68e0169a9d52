import type { BackupRun } from "../../../model/backup/run.ts";
import { getTargetKind } from "../../../model/backup/target.ts";
import { defaultSchedule } from "../../../model/labels/features/backups.ts";
import type { StateMigration } from "./migration.ts";

/** Version 0.1 recorded the content of a backup target only in the run history. */
export const recordRepositories: StateMigration = (draft) => {
  const goodRuns = [...draft.backupRuns()]
    .filter(({ kind, state }) => kind === "backup" && state === "complete")
    .sort((left, right) => left.number - right.number);
  for (const target of [...draft.backupTargets()]) {
    const runs = goodRuns.filter((run) => draft.backupTarget(run.target) === target);
    if (runs.length === 0 || (target.repositories !== undefined && target.nodes !== undefined)) continue;
    const runsByNode = [...Map.groupBy(runs, ({ nodeId }) => nodeId ?? "")];
    const nodes = Object.fromEntries(
      runsByNode.map(([id, own]) => [id, { directory: {}, repositories: listRepositories(own) }]),
    );
    draft.put("backupTarget", { repositories: listRepositories(runs), nodes, ...target });
  }
};

function listRepositories(runs: readonly BackupRun[]): readonly string[] {
  return [...new Set(runs.map(({ repository }) => repository))];
}

/**
 * Versions up to 0.4 had no default target. The only target becomes the default, unless it is a directory, where the
 * additional backups could fill a node's disk. One of several targets may belong to a single customer.
 */
export const chooseDefaultTarget: StateMigration = (draft) => {
  const [target, other] = draft.backupTargets();
  if (target === undefined || other !== undefined || getTargetKind(target.url) === "directory") return;
  draft.put("backupTarget", { clusterState: { schedule: defaultSchedule }, ...target, isDefault: true });
};
