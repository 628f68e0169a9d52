import { omit } from "../../../base/collections.ts";
import { type BackupRun, isRestoreOrRecovery, type SlotStatus } from "../../../model/backup/run.ts";
import { listBackedUpVolumes } from "../../../model/backup/stored-backup.ts";
import type { RowMigration } from "./migration.ts";

/** Up to version 0.4, a dump whose command had printed an error counted as a good backup. */
interface OldDumpError {
  readonly hasDumpError?: true;
}

/** Keeps the alert about such a dump until the next good backup. */
function migrateDumpError({ hasDumpError, ...status }: SlotStatus & OldDumpError): SlotStatus {
  if (hasDumpError !== true) return status;
  const backup = { at: status.lastGoodAt ?? status.since, error: "the dump command printed an error" };
  return { ...status, failures: { backup, ...status.failures } };
}

/** Adds the fields that version 0.1 did not record. */
export const backupMigration: RowMigration = {
  // A restore that would replace any other volume fails, and must be requested again.
  backupRun: (run: BackupRun & OldDumpError) => ({
    ...omit(run, ["hasDumpError"]),
    volumes: run.volumes ?? (isRestoreOrRecovery(run) && run.backup ? listBackedUpVolumes(run.backup) : []),
  }),
  // The upgrade must not stop backups that have worked, even if they are incomplete.
  backupSchedule: (schedule) => ({
    ...schedule,
    requiresAllData: schedule.requiresAllData === true,
    slots: Object.fromEntries(Object.entries(schedule.slots).map(([slot, status]) => [slot, migrateDumpError(status)])),
  }),
  backupTarget(target) {
    if (target.nodes === undefined) return target;
    const nodes = Object.entries(target.nodes).map(([id, node]) => [id, { ...node, directory: node.directory ?? {} }]);
    return { ...target, nodes: Object.fromEntries(nodes) };
  },
};
