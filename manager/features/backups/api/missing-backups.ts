import { hasGoodBackup } from "../../../../model/backup/run.ts";
import type { View } from "../../../../model/cluster/view.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { findService, listVisibleServices } from "../../../api/rows.ts";
import type { LeaderPort } from "../../../io/controller/controller.ts";
import { getScheduleWithEarlierBackups } from "../earlier-backups.ts";
import { listKnownRepositories } from "../known-repositories.ts";
import { type BackupListing, describeUnreadNodes, explainMissingBackups } from "./find-backups.ts";

/** Makes missing backups a problem, which the next scheduled backup would otherwise be the first to report. */
export async function recordListing(
  manager: Pick<ManagerBackend, "view"> & Pick<LeaderPort, "submit">,
  listing: BackupListing,
  key: string,
  error: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  const view = manager.view();
  const service = listVisibleServices(view).find(({ id, spec }) => id === key || spec.Name === key);
  const schedule = service && view.backupSchedule(service.id);
  // A node that is down is a problem of its own, and may still have the backups.
  if (schedule?.target !== listing.target.id || describeUnreadNodes(view, listing) !== undefined) return;
  if (schedule.missing?.error !== error)
    await manager.submit({ kind: "reportListing", id: schedule.id, ...(error !== undefined && { error }) }, signal);
}

/** Returns an error if the cluster has recorded a good backup, because an empty list would hide that the storage is missing. */
export function describeMissingStorage(
  view: View,
  listing: BackupListing,
  key: string | undefined,
): string | undefined {
  const { target, repository } = listing;
  const service = key === undefined ? undefined : findService(view, key);
  const schedule = service && getScheduleWithEarlierBackups(view, service);
  const hasBackups =
    service === undefined
      ? listKnownRepositories(view, target.id).includes(repository)
      : schedule?.target === target.id && hasGoodBackup(schedule);
  if (!hasBackups) return undefined;
  const subject = service === undefined ? "the cluster state" : `service ${service.spec.Name}`;
  return `the backups of ${subject} are missing from target ${target.id}: ${explainMissingBackups(view, listing)}`;
}
