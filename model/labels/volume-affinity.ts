import { invalid } from "../../base/error.ts";
import type { Labels } from "../cluster/meta.ts";
import type { Mount, ServiceSpec, TaskSpec } from "../service/spec.ts";

/**
 * Returns whether each replica of the service is pinned to its node because it uses named local volumes. The
 * `skein.volume-affinity=off` label disables pinning.
 */
export function keepsVolumes({ Labels, TaskTemplate }: Pick<ServiceSpec, "Labels" | "TaskTemplate">): boolean {
  return hasNodeVolumes(TaskTemplate) && Labels[volumeAffinityLabel] !== "off";
}

/** Returns whether the task mounts a named, node-local volume. */
export function hasNodeVolumes({ ContainerSpec }: TaskSpec): boolean {
  return (ContainerSpec.Mounts ?? []).some(isNodeLocal);
}

/** Returns the names (or name templates) of the task's node-local volumes. */
export function getNodeVolumeSources({ ContainerSpec }: TaskSpec): readonly string[] {
  return [...new Set((ContainerSpec.Mounts ?? []).filter(isNodeLocal).map(({ Source = "" }) => Source))];
}

/** Returns whether a volume with this driver and these options stores its data on the node. */
export function isLocalVolume(driver: string, options: Labels): boolean {
  return (driver === "" || driver === "local") && !nonLocalFsTypes.test(options["type"] ?? "");
}

/** Throws INVALID with the name of the offending label. */
export function validateVolumeAffinity({ Labels }: Pick<ServiceSpec, "Labels">): void {
  const value = Labels[volumeAffinityLabel];
  if (value !== undefined && value !== "on" && value !== "off") {
    throw invalid(`label ${volumeAffinityLabel}: '${value}' must be 'on' or 'off'`);
  }
}

export const volumeAffinityLabel = "skein.volume-affinity";

/**
 * Returns whether the mount is a named volume whose data is stored on the node. Anonymous volumes are excluded because
 * they are removed with their container. Volumes with other drivers or remote file systems are excluded because they
 * have the same content on all nodes.
 */
function isNodeLocal({ Type, Source = "", VolumeOptions }: Mount): boolean {
  const { Name = "", Options = {} } = VolumeOptions?.DriverConfig ?? {};
  return Type === "volume" && Source !== "" && isLocalVolume(Name, Options);
}

const nonLocalFsTypes = /^(nfs|cifs|smb|ceph|glusterfs|9p|tmpfs)/i;
