import { classifyMount } from "../service/mount-kind.ts";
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

export const volumeAffinityLabel = "skein.volume-affinity";

/** A task that only reads a local volume needs the volume's node too. */
function isNodeLocal(mount: Mount): boolean {
  return mount.Type === "volume" && classifyMount({ ...mount, ReadOnly: false }) === "node-data";
}
