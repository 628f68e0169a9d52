import { dumpsPrimary } from "../../model/backup/primary-dump.ts";
import type { View } from "../../model/cluster/view.ts";
import { getServingService, isReplica } from "../../model/release/hold.ts";
import { getMode, isJob, type Service } from "../../model/service/service.ts";
import { compareSlotsOf } from "../../model/service/slot-order.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { compareByAge, isLive, type Task } from "../../model/task/task.ts";
import { listCopiedMounts } from "./copied-mounts.ts";
import { followsVolumes } from "./copies.ts";
import { type VolumeLocation, VolumeLocator } from "./locator.ts";

/* Finds a service's slots, and the node and volumes that hold each slot's data. */

/**
 * Returns the slot numbers of a replicated service in ascending order. The numbers can have gaps, because scaling down
 * may remove any replica. Replicas without a task get the numbers that the planner would assign. The planner first
 * reuses the slots from before the service was stopped, and then takes the lowest unused numbers.
 */
export function listSlots(view: View, service: Service): readonly number[] {
  const { id, spec, stoppedSlots = [] } = service;
  const mode = getMode(spec.Mode);
  if (mode.kind !== "replicated") return [];
  const { replicas } = mode;
  if (replicas === 0) return listSlotsWithData(view, service);
  const tasks = [...view.tasksOfService(id)].filter((task) => isReplica(task) && task.desiredState !== "remove");
  const slots = new Set(tasks.map(({ slot }) => slot));
  for (const slot of stoppedSlots) if (slots.size < replicas) slots.add(slot);
  for (let slot = 1; slots.size < replicas; slot += 1) slots.add(slot);
  const keptSlots = [...slots].sort(compareSlotsOf(service)).slice(0, replicas);
  return keptSlots.sort((left, right) => left - right);
}

/**
 * Returns the replicas whose volumes a service keeps while it is scaled to zero. A backup schedule records the replicas
 * that the service had last. Without a schedule, every slot that has left data of its own counts.
 */
function listSlotsWithData(view: View, service: Service): readonly number[] {
  const scheduled = Object.keys(view.backupSchedule(service.id)?.slots ?? {}).map(Number);
  if (scheduled.length > 0 && !dumpsPrimary(service.spec))
    return scheduled.filter((slot) => locateReplica(view, { service, slot }).kind !== "anywhere");
  const tasks = [...view.tasksOfService(service.id)].filter(isReplica);
  const used = [...view.replicasOf(service.id), ...tasks].map(({ slot }) => slot);
  const slotsByData = new Map<string, number>();
  for (const slot of new Set(used.length === 0 ? [1] : used.sort((left, right) => left - right))) {
    const location = locateReplica(view, { service, slot });
    if (location.kind === "anywhere") continue;
    const data =
      location.kind === "node"
        ? `${location.nodeId}/${getSlotVolumes(view, service, slot, location.nodeId)}`
        : `${slot}`;
    if (!slotsByData.has(data)) slotsByData.set(data, slot);
  }
  return [...slotsByData.values()];
}

/** Extends `listSlots` to jobs and to services without any replica, whose next task would still look for its volumes. */
export function listVolumeSlots(view: View, service: Service): readonly number[] {
  const slots = isJob(service.spec)
    ? [...view.tasksOfService(service.id)].flatMap(({ slot, desiredState }) => (desiredState === "remove" ? [] : slot))
    : listSlots(view, service);
  return slots.length === 0 ? [1] : [...new Set(slots)];
}

type Slot = { readonly service: Service; readonly slot: number };

/** Returns the node on which the replica runs or last ran. A replica has no row until a task has used a data mount. */
export function findLastNode(view: View, { service, slot }: Slot): NodeId | undefined {
  const nodeId = view.replica(service.id, slot)?.nodeId;
  if (nodeId !== undefined) return nodeId;
  const tasks = getSlotTasks(view, service, slot).filter((task) => isReplica(task) && isLive(task));
  return tasks.toSorted(compareByAge).at(-1)?.nodeId;
}

/** Checks the copies on the replica's last node. Other nodes are searched only if the data is not there. */
export function locateReplica(view: View, replica: Slot): VolumeLocation {
  const { service, slot } = replica;
  const locator = new VolumeLocator(view, service, getServingService(service).spec.TaskTemplate);
  return locator.locate(slot, findLastNode(view, replica));
}

export function getSlotTasks(view: View, service: Service, slot: number): readonly Task[] {
  return [...view.tasksOfService(service.id)].filter((task) => task.slot === slot);
}

/** Returns the node that has the slot's data, or undefined if there is no data or its location is ambiguous. */
export function locateSlotData(view: View, service: Service, slot: number): NodeId | undefined {
  if (getSlotTasks(view, service, slot).some((task) => isLive(task) && task.status.runningAt !== undefined))
    return findLastNode(view, { service, slot });
  const location = locateReplica(view, { service, slot });
  return location.kind === "node" ? location.nodeId : undefined;
}

/**
 * Returns, for each slot, the reason why its next task would wait for a user to restore or choose its data. A service
 * without tasks has no task error that shows these reasons.
 */
export function listDataProblems(view: View, service: Service): readonly (string | undefined)[] {
  const { spec } = getServingService(service);
  if (spec.Mode.Replicated === undefined || !followsVolumes(service)) return [];
  const locator = new VolumeLocator(view, service, spec.TaskTemplate);
  return listVolumeSlots(view, service).map((slot) => {
    const location = locator.locate(slot);
    return location.kind === "wait" && location.isBrief !== true ? location.reason : undefined;
  });
}

export function getSlotVolumes(view: View, service: Service, slot: number, nodeId: NodeId): readonly string[] {
  return [...new Set(listCopiedMounts(view, getServingService(service), slot, nodeId).map(({ name }) => name))].sort();
}
