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
  const verified = available.find(({ id }) => id === verifiedBackup?.id);
  if (verified !== undefined && backup.time <= verified.time) return [];
  const fix =
    verified === undefined
      ? `to find a usable backup, run "skein backup verify ${service.spec.Name} --backup ID" for older backups`
      : `to restore the last verified backup, from ${new Date(verified.time).toISOString()}, pass "--backup ${verified.id}"`;
  return [`the backup may be unusable, because a verification has failed (${failures.verify.error}): ${fix}`];
}
