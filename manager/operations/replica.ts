import type { View } from "../../model/cluster/view.ts";
import { volumeId } from "../../model/cluster/volume.ts";
import { isReplica } from "../../model/release/hold.ts";
import type { ConfiguredService, Service } from "../../model/service/service.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { isAssigned, isTerminal, type Task } from "../../model/task/task.ts";
import { listTaskSources } from "../../model/volume/data-mount.ts";
import { listCopiedMounts } from "../volume/copied-mounts.ts";
import { expandVolumeName, findMountingTasks, getSlotTask, getTemplateNode } from "../volume/copies.ts";

/**
 * One replica of a service, identified by its slot. While an update waits for its release command or canary, the
 * replicas still run the previous spec, so `service` contains that spec (see `getServingService`).
 */
export interface Replica {
  readonly service: ConfiguredService;
  readonly slot: number;
}

export interface ReplicaVolume {
  /** The mount's source, which may be a template. */
  readonly source: string;
  readonly name: string;
  /** The mount path in the container. */
  readonly path: string;
}

/** Returns the replica's data directories of all kinds on that node. */
export function listVolumes(view: View, { service, slot }: Replica, nodeId: NodeId): readonly ReplicaVolume[] {
  const task = getSlotTask(view, service, slot);
  const node = getTemplateNode(nodeId, view.node(nodeId));
  const mounts = listCopiedMounts(view, service, slot, nodeId);
  return listTaskSources(task).flatMap((source) => {
    const mount = mounts.find(({ name }) => name === expandVolumeName(source, task, node));
    return mount === undefined ? [] : [{ source, name: mount.name, path: mount.target }];
  });
}

export function listTasks(view: View, { service, slot }: Replica): readonly Task[] {
  return [...view.tasksOfService(service.id)].filter((task) => task.slot === slot && isReplica(task));
}

/** Returns the tasks that may be using one of the volumes on that node. Tasks of all services are included. */
export function findTasksUsingVolumes(view: View, nodeId: NodeId, names: readonly string[]): readonly Task[] {
  const copies = names.flatMap((name) => view.volume(volumeId(nodeId, name)) ?? []);
  return [...new Set(copies.flatMap((copy) => findMountingTasks(view, copy)))];
}

/** Whether the node has confirmed that none of the replica's containers is running or can still start. */
export function hasReplicaStopped(view: View, replica: Replica, nodeId: NodeId): boolean {
  return listTasks(view, replica).every((task) => task.nodeId !== nodeId || !isAssigned(task) || isTerminal(task));
}

/**
 * Whether the node is down or was removed. Returns false for a node whose state is still unknown after a leader change.
 */
export function isNodeLost(view: View, nodeId: NodeId): boolean {
  return (view.node(nodeId)?.status.state ?? "down") === "down";
}

/** Returns the slot's replica tasks, oldest first. */
export function listSlotReplicas(view: View, { id }: Service, slot: number): readonly Task[] {
  return [...view.tasksOfService(id)]
    .filter((task) => task.slot === slot && isReplica(task) && task.desiredState !== "remove")
    .sort((left, right) => left.meta.createdAt - right.meta.createdAt);
}
