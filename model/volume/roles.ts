import type { View } from "../cluster/view.ts";
import { getStandbyPolicy } from "../labels/features/standby.ts";
import { getNodeVolumeSources } from "../labels/volume-affinity.ts";
import { isDataBindMount } from "../service/mount-kind.ts";
import { isJob, type Service } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { isDatabaseDirectory } from "./database.ts";

/** A "writer" keeps running with a writable mount. A "database" is a writer whose mount is a data directory. */
export type VolumeRole = "writer" | "database" | "standby";

export function volumeRoleKey(role: VolumeRole, source: string): string {
  return `${role}/${source}`;
}

/** Returns the index keys for the service's roles on its local volumes, and on the host paths that it writes to. */
export function listVolumeRoleKeys(spec: ServiceSpec): readonly string[] {
  if (spec.TaskTemplate.ContainerSpec.Mounts === undefined) return [];
  const sources = new Set(getNodeVolumeSources(spec.TaskTemplate));
  const keys = getStandbyPolicy(spec) === undefined ? [] : [...sources].map((each) => volumeRoleKey("standby", each));
  if (isJob(spec) || spec.Mode.Replicated?.Replicas === 0) return keys;
  for (const mount of spec.TaskTemplate.ContainerSpec.Mounts ?? []) {
    const { Source = "", ReadOnly } = mount;
    if (ReadOnly === true || !(sources.has(Source) || isDataBindMount(mount))) continue;
    keys.push(volumeRoleKey("writer", Source));
    if (isDatabaseDirectory(spec, mount)) keys.push(volumeRoleKey("database", Source));
  }
  return keys;
}

/**
 * Returns the services with this role on a volume, or 20 of them if there are more. Only warnings may rely on a sample.
 * A deploy checks each of its services, so a comparison with all users of a volume would take quadratic time.
 */
export function sampleVolumeUsers(view: View, role: VolumeRole, source: string): readonly Service[] {
  return view.volumeUsers(role, source, 20);
}
