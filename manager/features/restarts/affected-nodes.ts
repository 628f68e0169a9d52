import { hasGoodBackup } from "../../../model/backup/run.ts";
import type { Volume } from "../../../model/cluster/volume.ts";
import { labelNames } from "../../../model/labels/service.ts";
import { listActiveSpecs } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NodeId, ServiceId } from "../../../model/shared/id.ts";
import type { Task } from "../../../model/task/task.ts";
import { isHostPath, listSpecMounts } from "../../../model/volume/data-mount.ts";
import type { RowChange } from "../../assign/feature-assignments.ts";
import { slotKey } from "../../store/index.ts";
import type { IndexedView } from "../../store/reads.ts";
import { countsAttempts, findCopyBlocker, hasDisposableData, mayReturnToUse } from "./rule.ts";

/** Returns the nodes with a task for which `getLocalRestart` may have a new result, although the task is unchanged. */
export function findAffectedNodes(view: IndexedView, changes: readonly RowChange[]): readonly NodeId[] {
  // Copies are rarely made or abandoned, which does not justify an index of the tasks that mount each volume.
  if (changes.some(changesCopies)) return [...view.nodes()].map(({ id }) => id);
  const tasks = [...new Set(changes.flatMap(listChangedServices))].flatMap((id) => view.tasksOfService(id));
  return [...tasks, ...listUnreachableTasks(view, changes)].flatMap(({ nodeId }) => nodeId ?? []);
}

/** Returns the tasks whose `isReplaced` may have changed. */
function listUnreachableTasks(view: IndexedView, changes: readonly RowChange[]): readonly Task[] {
  const tasks = changes.flatMap(({ table, row, before }) => (table === "task" ? (row ?? before ?? []) : []));
  const slots = new Set(tasks.map(slotKey));
  return slots.size === 0 ? [] : view.find("task", "interrupted", "yes").filter((task) => slots.has(slotKey(task)));
}

function changesCopies({ table, row, before }: RowChange): boolean {
  switch (table) {
    case "service":
      return getCopiedVolumesKey(row) !== getCopiedVolumesKey(before);
    case "replica":
      return row?.switch?.id !== before?.switch?.id;
    case "volume":
      return getCopyKey(row) !== getCopyKey(before);
    case "standby":
      return row?.from !== before?.from || row?.volumes.join() !== before?.volumes.join();
    case "backupSchedule":
      return hasGoodBackup(row) !== hasGoodBackup(before);
    case "node":
      return row === undefined;
    default:
      return false;
  }
}

function listChangedServices({ table, row, before }: RowChange): readonly ServiceId[] {
  if (table === "task") {
    const task = row ?? before;
    const isAddedOrDeleted = row === undefined || before === undefined;
    return task !== undefined && isAddedOrDeleted && countsAttempts(task) ? [task.serviceId] : [];
  }
  if (table !== "service" || row === undefined || before === undefined) return [];
  const hasSameLossPolicy = row.spec.Labels[labelNames.onLost] === before.spec.Labels[labelNames.onLost];
  return hasSameLossPolicy && hasDisposableData(row) === hasDisposableData(before) ? [] : [row.id];
}

function getCopiedVolumesKey(service: Service | undefined): string {
  const blocker = service && findCopyBlocker(service);
  if (service === undefined || blocker === undefined) return "";
  const sources = listActiveSpecs(service).flatMap(({ TaskTemplate }) =>
    listSpecMounts(TaskTemplate).map(({ name }) => name),
  );
  return [blocker, service.removedAt, ...sources].join();
}

function getCopyKey(copy: Volume | undefined): string {
  const isLocalPath = copy?.content === "data" && isHostPath(copy.name);
  return `${copy !== undefined && mayReturnToUse(copy)} ${copy?.content === "remote"} ${isLocalPath}`;
}
