import type { NodeId } from "../../base/id.ts";
import type { View } from "../../model/cluster/view.ts";
import { hasNodeVolumes, keepsVolumes } from "../../model/labels/volume-affinity.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { isLive, type Task } from "../../model/task/task.ts";
import { findLatestVolumeNode, getNextTask, getTemplateNode, getVolumeNames } from "./copies.ts";
import { VolumeLocator } from "./locator.ts";

/* Finds a service's slots, and the node and volumes that hold each slot's data. */

/**
 * Returns the service's slot numbers. A service without tasks may still have volumes, so its slot numbers are derived
 * from the replica count.
 */
export function listSlots(view: View, service: Service): readonly number[] {
  const tasks = [...view.tasksOfService(service.id)].filter(({ desiredState }) => desiredState !== "remove");
  const slots = [...new Set(tasks.map(({ slot }) => slot))].sort((left, right) => left - right);
  const count = Math.max(1, service.spec.Mode.Replicated?.Replicas ?? 1);
  return slots.length > 0 ? slots : Array.from({ length: count }, (_, index) => index + 1);
}

export function getSlotTasks(view: View, service: Service, slot: number): readonly Task[] {
  return [...view.tasksOfService(service.id)].filter((task) => task.slot === slot);
}

/** Returns the node that has the slot's data, or undefined if there is no data or its location is ambiguous. */
export function locateSlotData(view: View, service: Service, slot: number): NodeId | undefined {
  const tasks = getSlotTasks(view, service, slot);
  const running = tasks.find((task) => isLive(task) && task.status.runningAt !== undefined);
  if (running !== undefined) return running.nodeId;
  const locator = new VolumeLocator(view, service, getServingService(service).spec.TaskTemplate);
  const location = locator.locate(slot, findLatestVolumeNode(tasks) ?? service.homes?.[slot]);
  return location.kind === "node" ? location.nodeId : undefined;
}

/**
 * Returns, for each slot, the reason why its next task would wait for a user to restore or choose its data. A service
 * without tasks has no task error that shows these reasons.
 */
export function listDataProblems(view: View, service: Service): readonly (string | undefined)[] {
  const { spec } = getServingService(service);
  if (spec.Mode.Replicated === undefined || !keepsVolumes(spec) || !hasNodeVolumes(spec.TaskTemplate)) return [];
  const tasks = Map.groupBy(view.tasksOfService(service.id), ({ slot }) => slot);
  const locator = new VolumeLocator(view, service, spec.TaskTemplate);
  return listSlots(view, service).map((slot) => {
    const location = locator.locate(slot, findLatestVolumeNode(tasks.get(slot) ?? []) ?? service.homes?.[slot]);
    return location.kind === "wait" && location.isBrief !== true ? location.reason : undefined;
  });
}

export function getSlotVolumes(view: View, service: Service, slot: number, nodeId: NodeId): readonly string[] {
  return [
    ...new Set(
      getVolumeNames(getNextTask(getServingService(service), slot), getTemplateNode(nodeId, view.node(nodeId))),
    ),
  ].sort();
}
