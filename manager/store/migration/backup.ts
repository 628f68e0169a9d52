import { isRestoreOrRecovery } from "../../../model/backup/run.ts";
import { listBackedUpVolumes } from "../../../model/backup/stored-backup.ts";
import type { RowMigration } from "./migration.ts";

/** Adds the fields that version 0.1 did not record. */
export const backupMigration: RowMigration = {
  // A restore that would replace any other volume fails, and must be requested again.
  backupRun: (run) => ({
    ...run,
    volumes: run.volumes ?? (isRestoreOrRecovery(run) && run.backup ? listBackedUpVolumes(run.backup) : []),
  }),
  // The upgrade must not stop backups that have worked, even if they are incomplete.
  backupSchedule: (schedule) => ({ ...schedule, requiresAllData: schedule.requiresAllData === true }),
  backupTarget(target) {
    if (target.nodes === undefined) return target;
    const nodes = Object.entries(target.nodes).map(([id, node]) => [id, { ...node, directory: node.directory ?? {} }]);
    return { ...target, nodes: Object.fromEntries(nodes) };
  },
};
