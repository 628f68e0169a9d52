import { asId } from "../../base/id.ts";
import type { LastBackup, RepositoryExpectation } from "../../model/backup/job.ts";
import { type BackupRun, type BackupSchedule, getScheduleId } from "../../model/backup/run.ts";
import { clusterRepositoryPath, getRepositoryPath } from "../../model/backup/target.ts";
import type { View } from "../../model/cluster/view.ts";

/* What the cluster state records about the content of a backup target. */

/** Selects every repository of a target. No repository has this path. */
export const allRepositories = "all";
/** Each path that the node checks costs a restic process. */
const maxSiblings = 5;

/**
 * Returns the paths of the repositories that have received a backup. Older versions did not store that list, so the
 * results of their backups are included.
 */
export function listKnownRepositories(view: View, target: string): readonly string[] {
  const stored =
    view.backupTarget(target)?.repositories ??
    [...view.backupRuns()]
      .filter((run) => run.target === target && run.kind === "backup" && run.state === "complete")
      .map(({ repository }) => repository);
  const backedUp = listSchedules(view, target)
    .filter(({ slots }) => Object.values(slots).some(({ lastGoodAt }) => lastGoodAt !== undefined))
    .flatMap((schedule) => getScheduleRepository(view, schedule) ?? []);
  return [...new Set([...stored, ...backedUp])];
}

/** Returns the paths of the repositories that the cluster state and the current services are backed up to. */
export function listUsedRepositories(view: View, target: string): readonly string[] {
  const paths = listSchedules(view, target).flatMap((schedule) => getScheduleRepository(view, schedule) ?? []);
  return [...new Set([clusterRepositoryPath, ...paths])];
}

export function getScheduleRepository(view: View, { id, target, stack }: BackupSchedule): string | undefined {
  if (id === getScheduleId(undefined, target)) return clusterRepositoryPath;
  const service = view.service(asId(id));
  return service && getRepositoryPath(service.spec.Name, stack);
}

export function getRepositoryExpectation(view: View, run: BackupRun): RepositoryExpectation {
  const { target, repository } = run;
  if (view.backupTarget(target)?.creatableRepositories?.includes(repository) === true) return { target };
  const schedule = view.backupSchedule(getScheduleId(run.service?.id, target));
  if (schedule?.target === target && schedule.slots[run.slot]?.mayCreateRepository === true) return { target };
  const known = listKnownRepositories(view, target);
  const lastBackup = findLastBackup(view, run);
  if (known.includes(repository)) return { target, exists: true, ...(lastBackup && { lastBackup }) };
  // Prefer the repositories that are still in use, because an admin may have deleted those of removed stacks.
  const used = listUsedRepositories(view, target).filter((path) => known.includes(path));
  return { target, siblings: [...new Set([...used, ...known.toReversed()])].slice(0, maxSiblings) };
}

/** Returns the replica's last successful backup, if that backup is in the run's repository. */
export function findLastBackup(view: View, { service, target, repository, slot }: BackupRun): LastBackup | undefined {
  const schedule = view.backupSchedule(getScheduleId(service?.id, target));
  if (schedule?.target !== target || getScheduleRepository(view, schedule) !== repository) return undefined;
  const time = schedule.slots[slot]?.lastGoodAt;
  return time === undefined ? undefined : { ...(service && { service: service.name }), slot, time };
}

function listSchedules(view: View, target: string): readonly BackupSchedule[] {
  const ids = [getScheduleId(undefined, target), ...[...view.services()].map(({ id }) => id)];
  return ids.flatMap((id) => view.backupSchedule(id) ?? []).filter((schedule) => schedule.target === target);
}
