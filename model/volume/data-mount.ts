import { volumeAffinityLabel } from "../labels/volume-affinity.ts";
import { classifyMount } from "../service/mount-kind.ts";
import { isScratchPath } from "../service/mount-paths.ts";
import { omitIgnoredData, volumeIgnoreLabel } from "../service/outside-data.ts";
import type { Mount, ServiceSpec, TaskSpec } from "../service/spec.ts";

/**
 * A mount that holds a replica's data on a node. Whatever its kind, each node's copy is a `volume` row with this name.
 * The name of a host path is the path.
 */
export interface DataMount {
  readonly kind: "volume" | "host-path" | "anonymous";
  readonly name: string;
  /** The path in the container. */
  readonly target: string;
}

/** The fields of a task that determine its data mounts. */
export interface MountingTask {
  readonly spec: TaskSpec;
  readonly serviceLabels: ServiceSpec["Labels"];
  readonly anonymousVolumes?: readonly DataMount[];
}

/** The most anonymous volumes that a replica keeps. */
export const maxAnonymousVolumes = 64;

/** A volume's name cannot start with a slash. */
export function isHostPath(name: string): boolean {
  return name.startsWith("/");
}

/** Planning one task reads its mounts dozens of times. */
const dataMountsByList = new WeakMap<readonly Mount[], readonly DataMount[]>();

/** Returns the named local volumes and the writable host paths. A name may be a template. */
export function listSpecMounts({ ContainerSpec }: TaskSpec, Labels: ServiceSpec["Labels"] = {}): readonly DataMount[] {
  const { Mounts } = ContainerSpec;
  if (Mounts === undefined) return [];
  const mounts = dataMountsByList.get(Mounts) ?? Mounts.flatMap((mount) => toDataMount(mount) ?? []);
  dataMountsByList.set(Mounts, mounts);
  if (Labels[volumeIgnoreLabel] === undefined) return mounts;
  const entries = mounts.map(({ target }) => ({ path: target }));
  const kept = new Set(omitIgnoredData(entries, { Labels }).map(({ path }) => path));
  return mounts.filter(({ kind, target }) => kind !== "host-path" || kept.has(target));
}

function toDataMount(mount: Mount): DataMount | undefined {
  const { Type, Source = "", Target = "" } = mount;
  const target = normalizePath(Target);
  // A task that only reads a local volume needs the volume's node too.
  if (Type === "volume" && classifyMount({ ...mount, ReadOnly: false }) === "node-data")
    return { kind: "volume", name: Source, target };
  const isData = Type === "bind" && isHostPath(Source) && classifyMount(mount) === "external-data";
  return isData ? { kind: "host-path", name: normalizePath(Source), target } : undefined;
}

/** Returns the host paths that the spec only reads. Such a path is data if another service writes to it. */
export function listReadPaths({ ContainerSpec }: TaskSpec): readonly string[] {
  return (ContainerSpec.Mounts ?? [])
    .filter((mount) => mount.Type === "bind" && classifyMount(mount) === "read-only")
    .flatMap(({ Source = "" }) => (isHostPath(Source) ? normalizePath(Source) : []));
}

/** Returns the task's data mounts of all kinds. A name may be a template. */
export function listTaskMounts({ spec, serviceLabels, anonymousVolumes = [] }: MountingTask): readonly DataMount[] {
  return [...listSpecMounts(spec, serviceLabels), ...anonymousVolumes];
}

export function listTaskSources(task: MountingTask): readonly string[] {
  return [...new Set(listTaskMounts(task).map(({ name }) => name))];
}

export function hasDataMounts(task: MountingTask): boolean {
  return listTaskMounts(task).length > 0;
}

/** Whether the service's replicas own their anonymous volumes. Any other task gets new volumes, as in Docker Swarm. */
export function keepsAnonymousVolumes({ Mode, Labels }: Pick<ServiceSpec, "Mode" | "Labels">): boolean {
  const isReplicated = (Mode.Global ?? Mode.GlobalJob ?? Mode.ReplicatedJob) === undefined;
  return isReplicated && Labels[volumeAffinityLabel] !== "off";
}

/** Whether a replica keeps an anonymous volume at this path. Another mount at the same path takes its place. */
export function isKeptTarget(target: string, { ContainerSpec }: TaskSpec, Labels: ServiceSpec["Labels"]): boolean {
  const mount = ContainerSpec.Mounts?.find(({ Target = "" }) => normalizePath(Target) === target);
  if (mount !== undefined && classifyMount(mount) !== "anonymous") return false;
  return !isScratchPath(target) && omitIgnoredData([{ path: target }], { Labels }).length > 0;
}

/** Whether the path is the directory, or is inside it. Both must be normalized. */
export function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(`${directory}/`);
}

export function normalizePath(path: string): string {
  const segments: string[] = [];
  for (const segment of path.split("/"))
    if (segment === "..") segments.pop();
    else if (segment !== "" && segment !== ".") segments.push(segment);
  return `/${segments.join("/")}`;
}
