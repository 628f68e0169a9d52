import type { Instant } from "../../../base/clock.ts";
import { getMinimum } from "../../../base/collections.ts";
import { findBackupOfEarlierData } from "../../../model/backup/earlier-data.ts";
import { dumpsPrimary } from "../../../model/backup/primary-dump.ts";
import type { StoredBackup } from "../../../model/backup/stored-backup.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { listVolumes, type Replica } from "../../operations/replica.ts";
import { listSlots } from "../../operations/slots.ts";
import { findLastNode } from "../../volume/slot-data.ts";
import { findDumpSources } from "./restore-plan.ts";

/* See model/backup/earlier-data.ts. */

/** Returns undefined if the volume continues the data of another volume or of a backup. */
export function findVolumeStart(view: View, nodeId: NodeId, name: string): Instant | undefined {
  const copy = view.volume(volumeId(nodeId, name));
  return copy === undefined || copy.isInstalled === true ? undefined : (copy.decidedAt ?? copy.meta.createdAt);
}

/** A new member copies its data from the primary, so the oldest member's volume counts. */
export function findDumpStart(view: View, { service, slot: dumpedSlot }: Replica): Instant | undefined {
  const starts = (dumpsPrimary(service.spec) ? listSlots(view, service) : [dumpedSlot]).flatMap((slot) => {
    const nodeId = findLastNode(view, { service, slot });
    if (nodeId === undefined) return [];
    const volumes = listVolumes(view, { service, slot }, nodeId);
    const sources = findDumpSources(service.spec, volumes);
    return volumes
      .filter(({ source }) => sources?.includes(source) ?? true)
      .map(({ name }) => findVolumeStart(view, nodeId, name) ?? 0);
  });
  const start = starts.length === 0 ? 0 : getMinimum(starts);
  const wasLoaded = [...view.backupRuns()].some(
    (run) =>
      run.service?.id === service.id && run.loadsIntoPrimary && run.state === "complete" && run.meta.createdAt >= start,
  );
  return start === 0 || wasLoaded ? undefined : start;
}

/** Throws PRECONDITION if only the user can tell whether the newest backup has the wanted data. */
export function requireContinuedData(
  backups: readonly StoredBackup[],
  newest: StoredBackup,
  { command, now }: { readonly command: string; readonly now: Instant },
): void {
  const earlier = findBackupOfEarlierData(backups, newest, now);
  if (earlier === undefined) return;
  const format = ({ time }: StoredBackup): string => new Date(time).toISOString();
  throw precondition(
    `the newest backup of ${newest.service}.${newest.slot} may lack the earlier data, because the replica has started on other volumes without a restore: ` +
      `for the earlier data, from ${format(earlier)}, run "${command} --backup ${earlier.id}"; ` +
      `for the new data, from ${format(newest)}, pass "--backup ${newest.id}"`,
  );
}
