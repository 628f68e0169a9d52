import type { View } from "../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../model/cluster/volume.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { isReplica } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import type { TaskSpec } from "../../model/service/spec.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { isAssigned, isTerminal, type Task } from "../../model/task/task.ts";
import { isHostPath, isWithin, listReadPaths, listSpecMounts } from "../../model/volume/data-mount.ts";
import { findMove } from "../../model/volume/switch.ts";
import { expandVolumeName, findMountingTasks, followsVolumes, getTemplateNode } from "./copies.ts";

/*
 * A sidecar is a service that only reads another service's volumes. It keeps running during a refresh. A move, a restore
 * or a switch to a selected copy stops it together with the replica, so that it does not keep reading the replaced files.
 */

/** Returns the names, or name templates, of the local volumes and host paths that the spec can write to. */
export function listWritableSources(spec: TaskSpec): readonly string[] {
  const writable = new Set(
    spec.ContainerSpec.Mounts?.flatMap(({ Source, ReadOnly }) => (ReadOnly === true ? [] : [Source])),
  );
  const mounts = listSpecMounts(spec).filter(({ kind, name }) => kind === "host-path" || writable.has(name));
  return [...new Set(mounts.map(({ name }) => name))];
}

/** Whether the task cannot write to the data with this name. */
export function isReader(view: View, task: Task, name: string): boolean {
  const node = task.nodeId && getTemplateNode(task.nodeId, view.node(task.nodeId));
  if (task.anonymousVolumes?.some((mount) => mount.name === name) === true) return false;
  return !listWritableSources(task.spec).some((source) => node && expandVolumeName(source, task, node) === name);
}

/** Whether an operation on the owner's volume may stop and restart the task. */
export function isSidecar(view: View, owner: Service, task: Task, name: string): boolean {
  const service = view.service(task.serviceId);
  if (service === undefined || service.id === owner.id || !isReplica(task) || !isReader(view, task, name)) return false;
  return (
    // The caller may not have access to other stacks.
    service.spec.Labels[stackLabel] === owner.spec.Labels[stackLabel] &&
    service.spec.Mode.Replicated !== undefined &&
    followsVolumes(service) &&
    getServiceSettings(service.spec).minAvailable === 0 &&
    findMove(view, service.id) === undefined
  );
}

/** Returns the sidecar tasks that may still be using the volumes on that node. */
export function listSidecarTasks(
  view: View,
  owner: Service,
  nodeId: NodeId,
  names: readonly string[],
): readonly Task[] {
  return names
    .flatMap((name) => view.volume(volumeId(nodeId, name)) ?? [])
    .flatMap((copy) =>
      [...new Set([...findMountingTasks(view, copy), ...listParentReaders(view, owner, copy)])].filter((task) =>
        isSidecar(view, owner, task, copy.name),
      ),
    );
}

/** A task that reads a directory above the host path, such as a stack's backup tool, does not prevent any operation. */
function listParentReaders(view: View, owner: Service, { name, nodeId }: Volume): readonly Task[] {
  if (!isHostPath(name) || owner.spec.Labels[stackLabel] === undefined) return [];
  return [...view.tasksOfNode(nodeId)].filter(
    (task) => isAssigned(task) && !isTerminal(task) && listReadPaths(task.spec).some((path) => isWithin(name, path)),
  );
}
