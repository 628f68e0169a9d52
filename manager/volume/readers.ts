import type { View } from "../../model/cluster/view.ts";
import { volumeId } from "../../model/cluster/volume.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import type { TaskSpec } from "../../model/service/spec.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { isAssigned, isLive } from "../../model/task/task.ts";
import { mayHoldLocalData } from "../../model/volume/copy-state.ts";
import { listReadPaths, listSpecMounts } from "../../model/volume/data-mount.ts";
import { getConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";
import { followsVolumes } from "./copies.ts";
import { listNestedWriters, listOverlappingWriters, listWrittenPaths, type PathWriter } from "./nested-paths.ts";
import { listUnsearchedPaths } from "./path-search.ts";

/*
 * A read-only host path is usually configuration, which every node has. If another service writes to the path, it is
 * that service's data, and the same path on any other node is empty or outdated. A service that writes inside or
 * around another service's host path reads that data too.
 */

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

function listWriters(view: View, reader: Service, spec: TaskSpec): readonly PathWriter[] {
  const paths = listReadPaths(spec);
  const nested = listNestedWriters(view, reader);
  const { MaxReplicas = 0, Preferences = [] } = spec.Placement ?? {};
  if (paths.length + nested.length === 0 || MaxReplicas > 0 || Preferences.length > 0 || !followsVolumes(reader))
    return [];
  if (
    getServingService(reader).spec.EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode === "host") &&
    !isSingle(reader)
  )
    return [];
  const writers = paths.flatMap((path) =>
    [...view.servicesMounting(path)].flatMap(listWrittenPaths).filter((writer) => writer.path === path),
  );
  return [
    ...writers.filter(({ service }) => service.id !== reader.id),
    ...listOverlappingWriters(view, reader, paths),
    ...nested,
  ];
}

function isSingle({ spec }: Service): boolean {
  return (spec.Mode.Replicated?.Replicas ?? 1) <= 1;
}

/** The most reliable source decides: the writer's replicas, its first tasks, or else the search for its files. */
function listDataNodes(view: View, { service, path }: PathWriter): readonly NodeId[] {
  const sources = [
    [...view.replicasOf(service.id)].filter(({ mounts }) => mounts.some(({ name }) => name === path)),
    [...view.tasksMounting(path)].filter(({ serviceId }) => serviceId === service.id),
    [...view.volumesNamed(path)].filter(mayHoldLocalData),
  ];
  return (sources.find(({ length }) => length > 0) ?? [])
    .flatMap(({ nodeId }) => nodeId ?? [])
    .filter((nodeId) => view.volume(volumeId(nodeId, path))?.content !== "remote");
}
