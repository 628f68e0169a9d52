import { createReplica } from "../../model/cluster/replica.ts";
import type { View } from "../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { NodeId, ServiceId } from "../../model/shared/id.ts";
import { isAssigned, isLive } from "../../model/task/task.ts";
import { mayHoldLocalData } from "../../model/volume/copy-state.ts";
import { requireRow } from "../control/check.ts";
import type { Draft } from "../store/draft.ts";
import { followsVolumes } from "../volume/copies.ts";
import { findLastNode, listSlots } from "../volume/slot-data.ts";
import { listVolumes, type Replica } from "./replica.ts";

/** Returns the replicas that run on this copy, or that ran on it last and return to it when they start. */
export function listReplicasOnCopy(view: View, copy: Volume): readonly Replica[] {
  const nodeIds: readonly (NodeId | undefined)[] = [copy.nodeId, ...(copy.formerNodeIds ?? [])];
  const rows = [...view.servicesMounting(copy.name)].filter(
    (row) => row.removedAt === undefined && followsVolumes(row),
  );
  return rows.flatMap((row) => {
    const tasks = [...view.tasksOfService(row.id)].filter(({ desiredState }) => desiredState !== "remove");
    const slots = new Set([...view.replicasOf(row.id), ...tasks].map(({ slot }) => slot));
    return [...slots]
      .map((slot) => ({ service: getServingService(row), slot }))
      .filter((replica) => nodeIds.includes(findLastNode(view, replica)));
  });
}

/** Returns the replicas of the services that mount this volume name on several nodes, with one copy per node. */
export function listSeparateReplicas(view: View, name: string): readonly (Replica & { readonly lastNodeId: NodeId })[] {
  return [...view.servicesMounting(name)].flatMap((row) => {
    if (row.removedAt !== undefined || !followsVolumes(row)) return [];
    const service = getServingService(row);
    const slots =
      service.spec.Mode.Replicated?.Replicas === 0
        ? (row.stoppedSlots ?? [...view.replicasOf(row.id)].map(({ slot }) => slot))
        : listSlots(view, service);
    const replicas = slots.flatMap((slot) => {
      const lastNodeId = findLastNode(view, { service, slot });
      if (lastNodeId === undefined) return [];
      const isMounted = listVolumes(view, { service, slot }, lastNodeId).some((volume) => volume.name === name);
      return isMounted ? [{ service, slot, lastNodeId }] : [];
    });
    return new Set(replicas.map(({ lastNodeId }) => lastNodeId)).size > 1 ? replicas : [];
  });
}

/**
 * Makes the replicas that shared a replaced copy use its replacement on `to`. Otherwise only one of these replicas would
 * claim the replacement, and the other replicas would start with empty volumes.
 */
export function redirectSharingReplicas(draft: Draft, replaced: Volume, to: NodeId): void {
  for (const replicas of Map.groupBy(listReplicasOnCopy(draft, replaced), ({ service }) => service.id).values())
    if (replicas.length > 1)
      for (const replica of replicas)
        if (!hasDataOn(draft, replica, replaced.nodeId)) setVolumeNode(draft, replica.service.id, replica.slot, to);
}

/** Records the new node of the replicas that used a copy, after a user has selected the copy on `to` instead. */
export function redirectSwitchedReplicas(draft: Draft, abandoned: Volume, to: NodeId): void {
  for (const { service, slot } of listReplicasOnCopy(draft, abandoned))
    if (!hasDataOn(draft, { service, slot }, abandoned.nodeId)) setVolumeNode(draft, service.id, slot, to);
}

function hasDataOn(view: View, replica: Replica, nodeId: NodeId): boolean {
  return listVolumes(view, replica, nodeId)
    .flatMap(({ name }) => view.volume(volumeId(nodeId, name)) ?? [])
    .some(mayHoldLocalData);
}

/** Records that the slot's data is now on this node. */
export function setVolumeNode(draft: Draft, serviceId: ServiceId, slot: number, to: NodeId): void {
  const { updatedAt } = requireRow(draft, "service", serviceId).meta;
  const row = draft.replica(serviceId, slot) ?? createReplica({ serviceId, slot, nodeId: to }, updatedAt);
  // A task that has no node yet will start on the new copy.
  const earlierTasks = draft
    .tasksOfService(serviceId)
    .filter((task) => task.slot === slot && (isAssigned(task) || !isLive(task)));
  draft.put("replica", { ...row, nodeId: to, earlierTaskIds: earlierTasks.map(({ id }) => id) });
}
