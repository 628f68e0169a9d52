import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getStandbyPolicy } from "../../../model/labels/features/standby.ts";
import { getNodeVolumeSources } from "../../../model/labels/volume-affinity.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import { sampleVolumeUsers, type VolumeRole } from "../../../model/volume/roles.ts";
import { listWritableSources } from "../../volume/sidecars.ts";
import { mayShareNode } from "../../volume/writers.ts";

/** More services than this get one warning together, instead of one warning each. */
const namedServicesMax = 3;

/** Warns about the other writers of the service's standby volumes, and about the standby volumes that it writes to. */
export function listBlockedRefreshes(view: View, spec: ServiceSpec, id: ServiceId | undefined): readonly string[] {
  const own = `service ${spec.Name}`;
  const copied = getStandbyPolicy(spec) === undefined ? [] : getNodeVolumeSources(spec.TaskTemplate);
  // A job only delays a refresh.
  const keepsRunning = spec.Mode.Global !== undefined || (spec.Mode.Replicated?.Replicas ?? 0) > 0;
  const written = keepsRunning ? listWritableSources(spec.TaskTemplate) : [];
  const writers = findSharers(view, { spec, id }, "writer", copied);
  const owners = findSharers(view, { spec, id }, "standby", written);
  return [
    ...summarize(writers).map(({ name, source }) => describe(own, name, source)),
    ...summarize(owners).map(({ name, source }) => describe(name, own, source)),
  ];
}

interface Sharer {
  readonly name: string;
  readonly source: string;
}

/** Returns other services that can use one of the volumes on the same node. Stops as soon as there are too many to name. */
function findSharers(
  view: View,
  { spec, id }: { readonly spec: ServiceSpec; readonly id: ServiceId | undefined },
  role: VolumeRole,
  sources: readonly string[],
): readonly Sharer[] {
  const sharers: Sharer[] = [];
  const seen = new Set([id]);
  for (const source of sources.filter((each) => !/\{\{.*Service/s.test(each)))
    for (const service of sampleVolumeUsers(view, role, source)) {
      if (seen.has(service.id)) continue;
      seen.add(service.id);
      const other = getServingService(service).spec;
      if (!mayShareNode(view, spec, other)) continue;
      // The caller may not have access to other stacks.
      const isVisible = other.Labels[stackLabel] === spec.Labels[stackLabel];
      sharers.push({ name: isVisible ? `service ${other.Name}` : "a service of another stack", source });
      if (sharers.length > namedServicesMax) return sharers;
    }
  return sharers;
}

function summarize(sharers: readonly Sharer[]): readonly Sharer[] {
  if (sharers.length <= namedServicesMax) return sharers;
  return sharers.slice(0, 1).map(({ name, source }) => ({ name: `${name} (one of several such services)`, source }));
}

function describe(owner: string, writer: string, source: string): string {
  return `the standby copy of ${owner} cannot be refreshed while ${writer} can write to volume ${source}: make that mount read-only`;
}
