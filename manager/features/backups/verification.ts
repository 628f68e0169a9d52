import { isOutOfSpace } from "../../../model/backup/job.ts";
import { type BackupRun, getScheduleId, isUnfinished, type SlotStatus } from "../../../model/backup/run.ts";
import type { StoredBackup } from "../../../model/backup/stored-backup.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Replica } from "../../operations/replica.ts";

/**
 * Returns a warning for the restore of a backup that may be unusable. The restore stays possible, because a verification
 * also fails for other reasons, such as a lack of disk space.
 */
export function describeFailedVerification(
  view: View,
  { service }: Replica,
  backup: StoredBackup,
  available: readonly StoredBackup[],
): readonly string[] {
  const { failures, verifiedBackup } = view.backupSchedule(service.id)?.slots[backup.slot] ?? {};
  if (failures?.verify === undefined) return [];
  const verified = available.find(({ id }) => id === verifiedBackup?.id && !hasBecomeUnreadable(view, id));
  if (verified !== undefined && backup.time <= verified.time) return [];
  const fix =
    verified === undefined
      ? `to find a usable backup, run "skein backup verify ${service.spec.Name} --backup ID" for older backups`
      : `to restore the last verified backup, from ${new Date(verified.time).toISOString()}, pass "--backup ${verified.id}"`;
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

/** Whether the repository may have damaged data, which restic would reuse for a new backup without reading it. */
export function needsReadBack(view: View, run: BackupRun): boolean {
  const { failures, lastGoodAt = 0 } = getSlotStatus(view, run) ?? {};
  if (failures?.verify !== undefined) return true;
  return [...view.backupRuns()]
    .filter(({ target, repository }) => target === run.target && repository === run.repository)
    .some((other) => isReadFailure(other) && (other.endedAt ?? 0) >= lastGoodAt);
}

/** Returns the fix for a backup that could not be read back. */
export function explainReadBackFailure({ job, repository, target }: BackupRun, error: string): string | undefined {
  if (job?.spec.kind !== "commit" || !error.startsWith("restic dump ")) return undefined;
  return `the new backup cannot be read from the target: if the repository is damaged, rename its directory ${repository}, run "skein backup target update --create-repository ${repository} ${target}", and back up again`;
}

/** Returns a warning for a new backup while the cause of a failed verification may still exist. */
export function describeUnverifiedBackup(view: View, run: BackupRun): string | false {
  return (
    run.step === "commit" &&
    getSlotStatus(view, run)?.failures?.verify !== undefined &&
    `the last verification failed, so run "skein backup verify ${run.service?.name}" before you rely on this backup`
  );
}

function getSlotStatus(view: View, { service, target, slot }: BackupRun): SlotStatus | undefined {
  return view.backupSchedule(getScheduleId(service?.id, target))?.slots[slot];
}
