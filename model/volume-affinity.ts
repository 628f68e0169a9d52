import { invalid } from "../base/error.ts";
import type { Labels } from "./meta.ts";
import type { Mount, ServiceSpec, TaskSpec } from "./service-spec.ts";

/**
 * Whether the service's slots stay on their nodes, because their tasks have left data there in named local volumes.
 * They do, unless the label says off.
 */
export function keepsVolumes({ Labels, TaskTemplate }: Pick<ServiceSpec, "Labels" | "TaskTemplate">): boolean {
  return Labels[volumeAffinityLabel] !== "off" && hasNodeVolumes(TaskTemplate);
}

/** Whether a task leaves data in a named volume that only its node has. */
export function hasNodeVolumes({ ContainerSpec }: TaskSpec): boolean {
  return (ContainerSpec.Mounts ?? []).some(isOfNode);
}

/** The names, or templates of names, of the volumes that only the task's node has. */
export function nodeVolumeSources({ ContainerSpec }: TaskSpec): readonly string[] {
  return [...new Set((ContainerSpec.Mounts ?? []).filter(isOfNode).map(({ Source = "" }) => Source))];
}

/** Whether a volume with this driver and these options keeps its data on its node. */
export function isLocalVolume(driver: string, options: Labels): boolean {
  return (driver === "" || driver === "local") && !elsewhere.test(options["type"] ?? "");
}

/** Throws INVALID, naming the label. */
export function validateVolumeAffinity({ Labels }: Pick<ServiceSpec, "Labels">): void {
  const value = Labels[volumeAffinityLabel];
  if (value !== undefined && value !== "on" && value !== "off") {
    throw invalid(`label ${volumeAffinityLabel}: '${value}' is none of on, off`);
  }
}

export const volumeAffinityLabel = "skein.volume-affinity";

/**
 * Whether only the node has the volume's data. Volumes without a name are removed with their container, and all nodes
 * see the same data in volumes of other drivers and of remote file systems.
 */
function isOfNode({ Type, Source = "", VolumeOptions }: Mount): boolean {
  const { Name = "", Options = {} } = VolumeOptions?.DriverConfig ?? {};
  return Type === "volume" && Source !== "" && isLocalVolume(Name, Options);
}

const elsewhere = /^(nfs|cifs|smb|ceph|glusterfs|9p|tmpfs)/i;
