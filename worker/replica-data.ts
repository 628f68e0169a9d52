import { isAnonymousVolumeName } from "../model/cluster/volume.ts";
import { stackLabel } from "../model/labels/affinity.ts";
import { isDataMount } from "../model/service/mount-kind.ts";
import { isScratchPath } from "../model/service/mount-paths.ts";
import { volumeIgnoreLabel } from "../model/service/outside-data.ts";
import type { Mount, TaskSpec } from "../model/service/spec.ts";
import type { TaskItem, TaskReport } from "../model/task/assignment.ts";
import { getAnonymousVolumeName } from "../model/volume/anonymous-name.ts";
import { isKeptTarget, listSpecMounts, maxAnonymousVolumes, normalizePath } from "../model/volume/data-mount.ts";
import type { TaskContext } from "./step.ts";

/* Turns a replica's anonymous volumes into named volumes, and finds the data that the node must report. */

function getDataLabels({ data }: TaskItem): TaskItem["serviceLabels"] {
  return data?.ignoredPaths === undefined ? {} : { [volumeIgnoreLabel]: data.ignoredPaths };
}

function isKept(task: TaskItem, target: string): boolean {
  return task.data?.anonymousVolumes !== undefined && isKeptTarget(target, task.spec, getDataLabels(task));
}

/**
 * Returns the spec with the replica's volume at each path that would get an anonymous volume. The replica keeps a volume
 * even if its new image declares another path, because the application may still write there.
 */
export function withAnonymousVolumes(spec: TaskSpec, task: TaskItem, imageTargets: readonly string[]): TaskSpec {
  const owned = task.data?.anonymousVolumes ?? [];
  const mounts = new Map(spec.ContainerSpec.Mounts?.map((mount) => [normalizePath(mount.Target ?? ""), mount]));
  const targets = [
    ...new Set([...owned.map(({ target }) => target), ...mounts.keys(), ...imageTargets.map(normalizePath)]),
  ]
    .filter((target) => isKept({ ...task, spec }, target))
    .slice(0, maxAnonymousVolumes);
  if (targets.length === 0) return spec;
  const stack = task.serviceLabels[stackLabel];
  const named = targets.map((Target): Mount => {
    const { VolumeOptions, ...mount } = mounts.get(Target) ?? {};
    const Labels = { ...VolumeOptions?.Labels, ...(stack !== undefined && { [stackLabel]: stack }) };
    const Source = owned.find(({ target }) => target === Target)?.name ?? getAnonymousVolumeName(task, Target);
    return { ...mount, Type: "volume", Source, Target, VolumeOptions: { ...VolumeOptions, Labels } };
  });
  const others = (spec.ContainerSpec.Mounts ?? []).filter(
    ({ Target = "" }) => !targets.includes(normalizePath(Target)),
  );
  return { ...spec, ContainerSpec: { ...spec.ContainerSpec, Mounts: [...others, ...named] } };
}

/** `spec` must have its templates expanded. */
export function listHostPaths(spec: TaskSpec, task: TaskItem): readonly string[] {
  if (task.data === undefined) return [];
  return listSpecMounts(spec, getDataLabels(task)).flatMap(({ kind, name }) => (kind === "host-path" ? name : []));
}

/** Returns the container paths of the data that the task does not share with containers that Skein does not manage. */
export function listExclusiveTargets({ spec, data }: TaskItem): readonly string[] {
  if (data?.isExclusive !== true) return [];
  const targets = (spec.ContainerSpec.Mounts ?? []).filter(isDataMount).map(({ Target }) => normalizePath(Target));
  return [...targets, ...(data.anonymousVolumes ?? []).map(({ target }) => target)].filter(
    (target) => !isScratchPath(target),
  );
}

function listAnonymousVolumes({ item, container }: TaskContext): NonNullable<TaskReport["keptVolumes"]> {
  return (container?.mounts ?? []).flatMap(({ volume: name, target: path, isWritable }) => {
    const target = normalizePath(path);
    return item !== undefined && name !== undefined && isWritable && isKept(item, target) ? { name, target } : [];
  });
}

/**
 * Returns the host paths and the volumes with engine-made names that the node has yet to track. A running container has
 * these if it is older than the rules in its assignment. It is adopted as it is.
 */
export function listUntrackedData(context: TaskContext): readonly string[] {
  const { item, container, trackedData = [] } = context;
  if (item?.data === undefined || container?.mounts === undefined || container.mounts.length === 0) return [];
  const hostTargets = listSpecMounts(item.spec, getDataLabels(item)).filter(({ kind }) => kind === "host-path");
  const paths = container.mounts
    .filter((mount) => hostTargets.some(({ target }) => target === normalizePath(mount.target)))
    .map(({ source }) => normalizePath(source));
  const volumes = listAnonymousVolumes(context).map(({ name }) => name);
  return [...paths, ...volumes.filter(isAnonymousVolumeName)].filter((name) => !trackedData.includes(name));
}

/** An untracked volume is left out, because the engine would still delete it together with its container. */
export function listKeptVolumes(context: TaskContext): TaskReport["keptVolumes"] {
  if (context.container?.mounts === undefined) return context.report?.keptVolumes;
  const kept = listAnonymousVolumes(context)
    .filter(({ name }) => !isAnonymousVolumeName(name) || context.trackedData?.includes(name))
    .toSorted((left, right) => (left.target < right.target ? -1 : 1))
    .slice(0, maxAnonymousVolumes);
  return kept.length === 0 ? undefined : kept;
}
