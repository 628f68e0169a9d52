import { type BackupSchedule, getRunSubject, type SlotStatus } from "../../../model/backup/run.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { findLastNode } from "../../volume/slot-data.ts";
import { listGoodRuns } from "./control/runs.ts";
import { findVolumeStart } from "./earlier-data.ts";

/**
 * Returns the service's schedule for display. A service that was created again, or whose backups were turned on again,
 * has an empty schedule, so its last backup comes from the run history. The stored schedule stays empty, so that the
 * first backup is still made early.
 */
export function getScheduleWithEarlierBackups(view: View, service: Service): BackupSchedule | undefined {
  const schedule = view.backupSchedule(service.id);
  if (schedule === undefined) return undefined;
  const slots = Object.entries(schedule.slots).map(([slot, status]) => [
    slot,
    status.lastGoodAt === undefined
      ? { ...status, ...findEarlierBackup(view, getServingService(service), Number(slot), schedule.target) }
      : status,
  ]);
  return { ...schedule, slots: Object.fromEntries(slots) };
}

function findEarlierBackup(
  view: View,
  service: Service,
  slot: number,
  target: string,
): Pick<SlotStatus, "lastGoodAt" | "volumes"> {
  const { repository } = getRunSubject(target, service);
  const run = listGoodRuns(view, target).findLast(
    (each) => each.repository === repository && each.service?.name === service.spec.Name && each.slot === slot,
  );
  const [lastGoodAt, nodeId] = [run?.startedAt, findLastNode(view, { service, slot })];
  if (run === undefined || lastGoodAt === undefined || nodeId === undefined) return {};
  // A volume that was created after the backup only has the same name.
  const volumes = run.volumes.filter(
    (name) =>
      view.volume(volumeId(nodeId, name)) !== undefined && (findVolumeStart(view, nodeId, name) ?? 0) <= lastGoodAt,
  );
  return volumes.length === 0 ? {} : { lastGoodAt, volumes };
}
