import type { View } from "../../model/cluster/view.ts";
import { volumeId } from "../../model/cluster/volume.ts";
import { keepsVolumes } from "../../model/labels/volume-affinity.ts";
import { getServingService } from "../../model/release/hold.ts";
import { mountsData } from "../../model/service/mount-kind.ts";
import { getRebalanceBlockedReason } from "../../model/service/rebalance.ts";
import type { ConfiguredService, Service } from "../../model/service/service.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { attractsTasks, isChosenCopy } from "../../model/volume/copy-state.ts";
import type { DataMount } from "../../model/volume/data-mount.ts";
import { isDatabaseDirectory } from "../../model/volume/database.ts";
import { expandMounts, followsVolumes, getSlotTask, getTemplateNode } from "./copies.ts";
import { findReadDataNode } from "./readers.ts";

/* Answers which data a replica has, and whether that data holds the replica on its node. */

/** Returns the replica's data mounts of all kinds on that node. Host paths on a network file system are left out. */
export function listDataMounts(
  view: View,
  service: ConfiguredService,
  slot: number,
  nodeId: NodeId,
): readonly DataMount[] {
  const task = getSlotTask(view, service, slot);
  return expandMounts(task, getTemplateNode(nodeId, view.node(nodeId))).filter(
    (mount) => !isNetworkPath(view, mount, nodeId),
  );
}

function isNetworkPath(view: View, { kind, name }: DataMount, nodeId: NodeId): boolean {
  return kind === "host-path" && view.volume(volumeId(nodeId, name))?.content === "remote";
}

/**
 * Whether the mount's copy on that node ties the replica to the node. Many images declare a volume that they never
 * use, so an anonymous volume needs files. A running database may write its first file only when it stops.
 */
export function locksReplica(view: View, service: ConfiguredService, mount: DataMount, nodeId: NodeId): boolean {
  if (mount.kind !== "anonymous") return !isNetworkPath(view, mount, nodeId);
  const copy = view.volume(volumeId(nodeId, mount.name));
  if (copy === undefined || !attractsTasks(copy)) return false;
  if (copy.content === "data" || isChosenCopy(copy)) return true;
  const isUp = (view.node(nodeId)?.status.state ?? "down") !== "down";
  return copy.content === "mounted" && isUp && isDatabaseDirectory(service.spec, { Target: mount.target });
}

/** Returns the mounts that hold the replica on that node. */
export function listHoldingMounts(view: View, row: Service, slot: number, nodeId: NodeId): readonly DataMount[] {
  if (!followsVolumes(row)) return [];
  const service = getServingService(row);
  return listDataMounts(view, service, slot, nodeId).filter((mount) => locksReplica(view, service, mount, nodeId));
}

/** Whether data of any kind holds a replica of the service on its node. */
export function pinsReplicas(view: View, service: Service): boolean {
  return (
    keepsVolumes(getServingService(service).spec) ||
    [...view.replicasOf(service.id)].some(
      ({ slot, nodeId }) => listHoldingMounts(view, service, slot, nodeId).length > 0,
    )
  );
}

export function hasAnonymousData(view: View, row: Service): boolean {
  const service = getServingService(row);
  return [...view.replicasOf(service.id)].some(({ mounts, nodeId }) =>
    mounts.some((mount) => mount.kind === "anonymous" && locksReplica(view, service, mount, nodeId)),
  );
}

/** Whether the service's replicas write to a mount of any kind, including a volume that only the image declares. */
export function hasData(view: View, service: Service): boolean {
  return mountsData(getServingService(service).spec.TaskTemplate) || hasAnonymousData(view, service);
}

/** Returns the reason why the service cannot be rebalanced now, or undefined if it can. */
export function findRebalanceBlocker(view: View, service: Service): string | undefined {
  const { Mode, TaskTemplate } = getServingService(service).spec;
  if (
    Mode.Replicated !== undefined &&
    (pinsReplicas(view, service) || findReadDataNode(view, service, TaskTemplate) !== undefined)
  )
    return "has local volume data on its nodes (skein.volume-affinity)";
  return getRebalanceBlockedReason(service);
}
