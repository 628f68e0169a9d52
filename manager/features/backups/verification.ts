import { isOutOfSpace, isRepositoryDamaged, lacksRestoreSpace } from "../../../model/backup/job.ts";
import {
  type BackupRun,
  getScheduleId,
  isUnfinished,
  type RunSubject,
  type SlotStatus,
} from "../../../model/backup/run.ts";
import type { StoredBackup } from "../../../model/backup/stored-backup.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Replica } from "../../operations/replica.ts";

/**
 * Returns a warning for the restore of a backup that may be unusable. The restore stays possible, because a verification
 * also fails for other reasons, such as an unreachable target.
 */
export function describeFailedVerification(
  view: View,
  { service }: Replica,
  backup: StoredBackup,
  available: readonly StoredBackup[],
): readonly string[] {
  const { failures, verifiedBackup } = view.backupSchedule(service.id)?.slots[backup.slot] ?? {};
  if (failures?.verify === undefined || lacksRestoreSpace(failures.verify.error)) return [];
  const verified = available.find(({ id }) => id === verifiedBackup?.id && !hasBecomeUnreadable(view, id));
  if (verified !== undefined && backup.time <= verified.time) return [];
  const fix =
    verified === undefined
      ? `to find a usable backup, run "skein backup verify ${service.spec.Name} --backup ID" for older backups`
      : `to restore the last verified backup, from ${new Date(verified.time).toISOString()}, pass "--backup ${verified.id}" to "skein backup restore" or "skein service recover"`;
  return [`the backup may be unusable, because a verification has failed (${failures.verify.error}): ${fix}`];
}

function hasBecomeUnreadable(view: View, id: string): boolean {
  const runs = [...view.backupRuns()].filter((run) => run.backupId === id && !isUnfinished(run));
  const [last] = runs.sort((left, right) => right.number - left.number);
  return last !== undefined && isReadFailure(last);
}

function isReadFailure({ kind, error = "" }: BackupRun): boolean {
  return kind !== "backup" && error.startsWith("restic ") && !isOutOfSpace(error);
}

/** Returns the checks that a new backup needs. restic reuses stored data without reading it, even if it is damaged. */
export function planCommitChecks(view: View, run: BackupRun): { readsBack?: true; checksRepository?: true } {
  if (isMarkedDamaged(view, run)) return { readsBack: true, checksRepository: true };
  // The cluster state is small, and has no other verification.
  return run.service === undefined || mayBeDamaged(view, run) ? { readsBack: true } : {};
}

function isMarkedDamaged(view: View, { target, repository }: RunSubject): boolean {
  return view.backupTarget(target)?.damagedRepositories?.[repository] !== undefined;
}

function mayBeDamaged(view: View, run: BackupRun): boolean {
  const { failures, needsReadBack, lastGoodAt = 0 } = getSlotStatus(view, run) ?? {};
  if (failures?.verify !== undefined || needsReadBack === true) return true;
  return [...view.backupRuns()]
    .filter(({ target, repository }) => target === run.target && repository === run.repository)
    .some((other) => isReadFailure(other) && (other.endedAt ?? 0) >= lastGoodAt);
}

/** Returns the fix for a run that has failed because of damage. */
export function explainDamage(run: BackupRun, error: string): string | undefined {
  if (!isRepositoryDamaged(error)) return undefined;
  // All backups share the index, and restic can recreate it from the data files.
  if (error.includes("<index/"))
    return `the index of repository ${run.repository} is damaged: run "restic rebuild-index" on it (see "skein backup password --help"), and try again`;
  const restoreFix = run.step === "restore" ? "to restore, select another backup with --backup; " : "";
  return `the repository is damaged: ${restoreFix}${formatDamageFix(run)}`;
}

export function formatDamageFix({ repository, target }: RunSubject): string {
  return `try "restic rebuild-index" (see "skein backup password --help"), and make a backup, which checks the repository again; if the damage remains and you no longer need to restore from it, rename its directory ${repository}, run "skein backup target update --create-repository ${repository} ${target}", and back up all of its services again`;
}

/** Returns a warning for a new backup while the cause of an earlier failure may still exist. */
export function describeUnverifiedBackup(view: View, run: BackupRun): string | false {
  if (run.step !== "commit") return false;
  if (isMarkedDamaged(view, run)) return `the repository is still damaged: ${formatDamageFix(run)}`;
  return (
    getSlotStatus(view, run)?.failures?.verify !== undefined &&
    `the last verification failed, so run "skein backup verify ${run.service?.name}" before you rely on this backup`
  );
}

function getSlotStatus(view: View, { service, target, slot }: BackupRun): SlotStatus | undefined {
  return view.backupSchedule(getScheduleId(service?.id, target))?.slots[slot];
}
