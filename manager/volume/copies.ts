import type { Instant } from "../../base/clock.ts";
import { uniqueBy } from "../../base/collections.ts";
import { newMeta } from "../../model/cluster/meta.ts";
import { isGlobal } from "../../model/cluster/replica.ts";
import type { View } from "../../model/cluster/view.ts";
import { getVolumeStoreId, isAnonymousVolumeName, type Volume, volumeId } from "../../model/cluster/volume.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { hasOlderVersion } from "../../model/node/version.ts";
import { getRequestedService, getServingService, listActiveSpecs } from "../../model/release/hold.ts";
import type { ConfiguredService, Service } from "../../model/service/service.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { isAssigned, isTerminal, type Task } from "../../model/task/task.ts";
import { createTemplateContext, type TemplateNode, type TemplateTask } from "../../model/template/context.ts";
import { expandText } from "../../model/template/expand.ts";
import {
  attractsTasks,
  getOldCopy,
  getReservation,
  getSuccessorHost,
  isDeletedCopy,
} from "../../model/volume/copy-state.ts";
import {
  type DataMount,
  hasDataMounts,
  isHostPath,
  isKeptTarget,
  isWithin,
  keepsAnonymousVolumes,
  listReadPaths,
  listTaskMounts,
  listTaskSources,
  type MountingTask,
} from "../../model/volume/data-mount.ts";
import { getVolumeIds } from "../../model/volume/volume-ids.ts";

/**
 * Whether the service's tasks are placed on the nodes that hold their data, if they have any. False for a global service,
 * which uses the local data on each node.
 */
export function followsVolumes(service: Service): boolean {
  const { spec } = getServingService(service);
  return getServiceSettings(spec).hasVolumeAffinity && !isGlobal(spec);
}

/**
 * Expands a mount's source into a volume name. The source may be a template. Returns undefined if the template cannot
 * be expanded. The task will then fail too.
 */
export function expandVolumeName(source: string, task: TemplateTask, node: TemplateNode): string | undefined {
  if (!source.includes("{{")) return source;
  try {
    return expandText("mount Source", source, createTemplateContext(task, node));
  } catch (error) {
    if (error instanceof SkeinError) return undefined;
    throw error;
  }
}

/** Returns the node fields that templates can use. `hostname` is the fallback if the node was removed. */
export function getTemplateNode(id: NodeId, node: Node | undefined, hostname = ""): TemplateNode {
  const { architecture = "", os = "" } = node?.description ?? {};
  return { id, hostname: node === undefined ? hostname : getHostname(node), architecture, os };
}

/** Returns the task's data mounts with the names that they have on that node. */
export function expandMounts(task: TemplateTask & MountingTask, node: TemplateNode): readonly DataMount[] {
  return listTaskMounts(task).flatMap((mount) => {
    const name = expandVolumeName(mount.name, task, node);
    return name === undefined ? [] : { ...mount, name };
  });
}

/** The names of the task's data mounts on that node. */
export function getVolumeNames(task: TemplateTask & MountingTask, node: TemplateNode): readonly string[] {
  return [...new Set(expandMounts(task, node).map(({ name }) => name))];
}

/** Returns the names, or name templates, of everything that the task mounts and that a node may report as a volume. */
function listMountedSources(task: MountingTask): readonly string[] {
  const volumes = (task.spec.ContainerSpec.Mounts ?? []).filter(({ Type }) => Type === "volume");
  return [...new Set([...volumes.map(({ Source = "" }) => Source), ...listTaskSources(task)])];
}

/** Whether the task mounts or has mounted this copy (the volume of that name on one particular node). */
function mountsCopy(view: View, task: Task, copy: Volume): boolean {
  if (task.nodeId !== copy.nodeId) return false;
  const node = getTemplateNode(copy.nodeId, view.node(copy.nodeId), copy.hostname);
  const expand = (source: string): string => expandVolumeName(source, task, node) ?? "";
  return (
    listMountedSources(task).some((source) => expand(source) === copy.name) ||
    listReadPaths(task.spec).some((source) => isWithin(expand(source), copy.name))
  );
}

/** Returns the assigned, non-terminated tasks that mount this copy of a volume. `tasks` narrows the search. */
export function findMountingTasks(
  view: View,
  copy: Volume,
  tasks: Iterable<Task> = view.tasksOfNode(copy.nodeId),
): readonly Task[] {
  return [...tasks].filter((task) => isAssigned(task) && !isTerminal(task) && mountsCopy(view, task, copy));
}

/**
 * Returns a lookup function for volume copies. For a given copy, the function finds the services that mount a volume
 * with the same name. This includes services that have no task on the copy's node.
 */
export function createUserLookup(view: View): (copy: Volume) => readonly Service[] {
  const mounts = [...view.services()].flatMap((service) => {
    if (service.removedAt !== undefined) return [];
    const anonymousVolumes = [...view.replicasOf(service.id)]
      .flatMap((replica) => replica.mounts)
      .filter(({ kind }) => kind === "anonymous");
    const sources = listActiveSpecs(service).flatMap(({ TaskTemplate, Labels }) =>
      listMountedSources({ spec: TaskTemplate, serviceLabels: Labels, anonymousVolumes }),
    );
    return [...new Set(sources)].map((source) => ({ source, service }));
  });
  const mountsBySource = Map.groupBy(mounts, ({ source }) => source);
  return (copy) => {
    const matchingServices = (mountsBySource.get(copy.name) ?? []).map(({ service }) => service);
    if (matchingServices.length > 0) return [...new Set(matchingServices)];
    // If a mount source is a template, the volume name is known only for existing tasks, so search the tasks.
    const tasks = [...view.tasksOfNode(copy.nodeId)].filter((task) => mountsCopy(view, task, copy));
    const services = [...new Set(tasks.map(({ serviceId }) => serviceId))].flatMap((id) => view.service(id) ?? []);
    return services.filter(({ removedAt }) => removedAt === undefined);
  };
}

/**
 * Returns the availability of a volume copy. `removed`: its node is no longer in the swarm. `missing`: the volume was
 * deleted, its own disk is not mounted, or its node now has a different volume store, for example after a disk
 * replacement. `unreachable`: its node is not ready.
 */
export function getAvailability(view: View, copy: Volume): "available" | "unreachable" | "missing" | "removed" {
  const node = view.node(copy.nodeId);
  if (node === undefined) return "removed";
  if (isDeletedCopy(copy) || copy.isUnmounted === true) return "missing";
  const storeId = view.volumeReport(node.id)?.storeId;
  if (copy.storeId !== undefined && storeId !== undefined && copy.storeId !== storeId) return "missing";
  return node.status.state === "ready" ? "available" : "unreachable";
}

/**
 * Whether the copy was deleted, or is on a removed node or a replaced disk. Such a copy becomes available again only if
 * the host rejoins or the data is restored.
 */
export function isDetached(view: View, copy: Volume): boolean {
  const availability = getAvailability(view, copy);
  return availability === "removed" || availability === "missing";
}

/** Whether the node supports volume reports, but the cluster state has no current report from it. */
export function isReportAwaited(view: View, node: Node): boolean {
  const [storeId, report] = [getVolumeStoreId(node), view.volumeReport(node.id)];
  return storeId !== undefined && (report?.storeId !== storeId || report.isFromBackup === true);
}

/**
 * Creates the missing records for the task's volumes on this node. These volumes are known to exist, because Docker
 * Engine creates them for the task.
 */
export function inferCopies(
  view: View,
  task: TemplateTask & MountingTask,
  { node, now }: { readonly node: Node; readonly now: Instant },
): readonly Volume[] {
  const storeId = view.volumeReport(node.id)?.storeId;
  const stack = task.serviceLabels[stackLabel];
  return getVolumeNames(task, getTemplateNode(node.id, node))
    .filter((name) => view.volume(volumeId(node.id, name)) === undefined)
    .map((name) => ({
      id: volumeId(node.id, name),
      meta: newMeta(now),
      name,
      content: "mounted",
      state: { kind: "current" },
      nodeId: node.id,
      hostname: getHostname(node),
      ...(storeId !== undefined && { storeId }),
      ...(stack !== undefined && name.startsWith(`${stack}_`) && { stack }),
    }));
}

/**
 * Returns the values for expanding the volume name templates of a slot's next task. The task ID is a placeholder,
 * because volume names never depend on the task ID.
 */
export function getNextTask({ id, spec }: ConfiguredService, slot: number): TemplateTask & Pick<Task, "spec"> {
  const taskId = "next" as Task["id"]; // The task does not exist yet, so its ID is a placeholder.
  return {
    id: taskId,
    serviceId: id,
    serviceName: spec.Name,
    serviceLabels: spec.Labels,
    slot,
    spec: spec.TaskTemplate,
  };
}

/** Like `getNextTask`, with the anonymous volumes that the slot owns. A slot that returns gets them back. */
export function getSlotTask(view: View, service: ConfiguredService, slot: number): TemplateTask & MountingTask {
  const { id, spec } = service;
  const row = view.replica(id, slot);
  const replica = row !== undefined && keepsAnonymousVolumes(spec) ? row : undefined;
  const kept = [...(replica?.mounts ?? []), ...(replica?.released ?? [])].filter(
    ({ kind, target }) => kind === "anonymous" && isKeptTarget(target, spec.TaskTemplate, spec.Labels),
  );
  const anonymousVolumes = uniqueBy(kept, ({ target }) => target).map(({ kind, name, target }) => ({
    kind,
    name,
    target,
  }));
  return { ...getNextTask(service, slot), ...(anonymousVolumes.length > 0 && { anonymousVolumes }) };
}

/**
 * Whether an existing service has run a replica on this copy, or has been switched to it. A service that was created
 * after the copy was deleted does not qualify, so removing a stack and its volumes gives a fresh start.
 */
export function isUsedByService(view: View, copy: Volume): boolean {
  const nodeIds = [copy.nodeId, ...(copy.formerNodeIds ?? [])];
  const node = getTemplateNode(copy.nodeId, view.node(copy.nodeId), copy.hostname);
  return [...view.services()].some((service) => {
    if (service.removedAt !== undefined) return false;
    const configs = [getServingService(service), getRequestedService(service)].filter(followsVolumes);
    if (configs.length === 0) return false;
    return [...view.replicasOf(service.id)].some(
      ({ slot, nodeId }) =>
        nodeIds.includes(nodeId) &&
        configs.some((config) => getVolumeNames(getSlotTask(view, config, slot), node).includes(copy.name)),
    );
  });
}

/**
 * Whether tasks must wait if this copy is deleted, instead of starting with an empty volume. That is also the case for a
 * new service while a move from the copy's node has left the data on its target.
 */
export function isDataNeeded(view: View, copy: Volume): boolean {
  const hasMovedData = (other: Volume): boolean => {
    const isKept = getOldCopy(other)?.why === "failed-move" && getSuccessorHost(other) === copy.hostname;
    return (isKept || getReservation(other)?.from === copy.nodeId) && !isDetached(view, other);
  };
  return isUsedByService(view, copy) || [...view.volumesNamed(copy.name)].some(hasMovedData);
}

/**
 * Returns the fields that tie a task to the volume store and the volumes that its node currently reports. Returns
 * an empty object if the task's volumes do not affect placement.
 */
export function getVolumeStoreBinding(
  view: View,
  task: Task,
  nodeId: NodeId,
): Pick<Task, "volumeStoreId" | "expectedVolumes"> {
  const service = hasDataMounts(task) ? view.service(task.serviceId) : undefined;
  const report = service !== undefined && followsVolumes(service) ? view.volumeReport(nodeId) : undefined;
  if (report === undefined) return {};
  const node = view.node(nodeId);
  // The previous version would take a host path for the name of a volume, and reject the task.
  const names = getVolumeNames(task, getTemplateNode(nodeId, node)).filter(
    (name) => !isHostPath(name) || !hasOlderVersion(node?.description),
  );
  const expectedVolumes = names.map((name) => {
    const copy = view.volume(volumeId(nodeId, name));
    const hasData = copy?.content === "data" && attractsTasks(copy);
    const decidedAt = copy?.decidedAt ?? 0;
    const marked = hasData && copy.mark?.at === decidedAt && { markedAt: decidedAt };
    const isRemote = isHostPath(name) && [...view.volumesNamed(name)].some(({ content }) => content === "remote");
    return { name, hasData, decidedAt, ...(hasData && getVolumeIds(copy)), ...marked, ...(isRemote && { isRemote }) };
  });
  return { volumeStoreId: report.storeId, expectedVolumes };
}

/**
 * Whether a complete report may lack this copy although it exists. A node lists a host path or a volume that the engine
 * has named only after a leader with replica rows has assigned a task that mounts it.
 */
export function mayBeUnreported({ name, content }: Volume): boolean {
  return (isHostPath(name) || isAnonymousVolumeName(name)) && content === "mounted";
}
