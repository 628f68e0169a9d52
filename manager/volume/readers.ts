import type { NodeId } from "../../base/id.ts";
import type { View } from "../../model/cluster/view.ts";
import { volumeId } from "../../model/cluster/volume.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import type { TaskSpec } from "../../model/service/spec.ts";
import { isAssigned, isLive } from "../../model/task/task.ts";
import { mayHoldLocalData } from "../../model/volume/copy-state.ts";
import { listReadPaths, listSpecMounts } from "../../model/volume/data-mount.ts";
import { getConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";
import { followsVolumes } from "./copies.ts";
import { listUnsearchedPaths } from "./path-search.ts";

/*
 * A read-only host path is usually configuration, which every node has. If another service writes to the path, it is
 * that service's data, and the same path on any other node is empty or outdated.
 */

interface Writer {
  readonly service: Service;
  readonly path: string;
}

/** Returns the node with the data that the spec reads, unless the spec asks for other nodes. */
export function findReadDataNode(view: View, service: Service, spec: TaskSpec): NodeId | undefined {
  const nodeIds = new Set(listWriters(view, service, spec).flatMap((writer) => listDataNodes(view, writer)));
  const [node, ...others] = [...nodeIds]
    .flatMap((id) => view.node(id) ?? [])
    .filter((candidate) => satisfiesConstraints(getConstraints(spec), candidate));
  return others.length === 0 ? node?.id : undefined;
}

/** Returns a path that the spec reads, and for whose files the leader is still searching the nodes. */
export function findUnsearchedReadPath(view: View, service: Service, spec: TaskSpec): string | undefined {
  return listWriters(view, service, spec).find((writer) => listUnsearchedPaths(view, writer.service).length > 0)?.path;
}

/** A reader can be created before its writer, whose new data then belongs on the reader's node. */
export function listReaderNodes(view: View, writer: Service): readonly NodeId[] {
  if (!listSpecMounts(getServingService(writer).spec.TaskTemplate).some(({ kind }) => kind === "host-path")) return [];
  const isReader = (other: Service): boolean =>
    listWriters(view, other, getServingService(other).spec.TaskTemplate).some(
      ({ service }) => service.id === writer.id,
    );
  return [...view.services()]
    .filter(isReader)
    .flatMap(({ id }) => [...view.tasksOfService(id)])
    .flatMap((task) => (isLive(task) && isAssigned(task) ? (task.nodeId ?? []) : []));
}

function listWriters(view: View, reader: Service, spec: TaskSpec): readonly Writer[] {
  const paths = listReadPaths(spec);
  const { MaxReplicas = 0, Preferences = [] } = spec.Placement ?? {};
  if (paths.length === 0 || MaxReplicas > 0 || Preferences.length > 0 || !followsVolumes(reader)) return [];
  if (
    getServingService(reader).spec.EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode === "host") &&
    !isSingle(reader)
  )
    return [];
  const stack = reader.spec.Labels[stackLabel];
  // A file manager of another stack may mount all of /srv, which does not make that directory its data.
  const isRelated = ({ service, path }: Writer): boolean =>
    paths.includes(path) || (stack !== undefined && service.spec.Labels[stackLabel] === stack);
  return [...new Set(paths.flatMap(listDirectories))]
    .flatMap((path) => [...view.servicesMounting(path)].map((service) => ({ service, path })))
    .filter((writer) => writer.service.id !== reader.id && isRelated(writer) && keepsData(writer));
}

function isSingle({ spec }: Service): boolean {
  return (spec.Mode.Replicated?.Replicas ?? 1) <= 1;
}

/** Returns the path and its parent directories. */
function listDirectories(path: string): readonly string[] {
  return path.split("/").map((_, index, names) => names.slice(0, index + 1).join("/"));
}

function keepsData({ service, path }: Writer): boolean {
  const { TaskTemplate, Labels } = getServingService(service).spec;
  const isData = listSpecMounts(TaskTemplate, Labels).some(({ name }) => name === path);
  return isData && service.removedAt === undefined && followsVolumes(service);
}

/** The most reliable source decides: the writer's replicas, its first tasks, or else the search for its files. */
function listDataNodes(view: View, { service, path }: Writer): readonly NodeId[] {
  const sources = [
    [...view.replicasOf(service.id)].filter(({ mounts }) => mounts.some(({ name }) => name === path)),
    [...view.tasksMounting(path)].filter(({ serviceId }) => serviceId === service.id),
    [...view.volumesNamed(path)].filter(mayHoldLocalData),
  ];
  return (sources.find(({ length }) => length > 0) ?? [])
    .flatMap(({ nodeId }) => nodeId ?? [])
    .filter((nodeId) => view.volume(volumeId(nodeId, path))?.content !== "remote");
}
