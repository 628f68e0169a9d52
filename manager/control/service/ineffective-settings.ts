import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { switchLabel } from "../../../model/labels/takeover.ts";
import type { Mount, ServiceSpec } from "../../../model/service/spec.ts";
import { findUnenforcedLimit } from "../../../model/service/unsupported-limits.ts";
import { invalid } from "../../../model/shared/error.ts";

/**
 * Throws INVALID if the spec adds a setting that the cluster would not honor. Settings that the service already has
 * never block a change, and a takeover adopts its services as they are.
 */
export function rejectIneffectiveSettings(view: View, before: ServiceSpec | undefined, after: ServiceSpec): void {
  if (after.Labels[switchLabel] !== undefined) return;
  const problem =
    findMissingVolume(view, before, after) ??
    findUnenforcedLimit(before?.TaskTemplate, after.TaskTemplate, () => [...view.nodes()]);
  if (problem !== undefined) throw invalid(`service ${after.Name}: ${problem}`);
}

function findMissingVolume(view: View, before: ServiceSpec | undefined, after: ServiceSpec): string | undefined {
  if (after.Labels[stackLabel] === undefined) return undefined;
  const mounted = new Set(before?.TaskTemplate.ContainerSpec.Mounts?.map(({ Source }) => Source));
  const missing = after.TaskTemplate.ContainerSpec.Mounts?.filter(isExternal).find(
    ({ Source = "" }) => !mounted.has(Source) && [...view.volumesNamed(Source)].length === 0,
  );
  // A node with too many volumes reports only some of them.
  if (missing === undefined || [...view.nodes()].some(({ id }) => view.volumeReport(id)?.isPartial === true))
    return undefined;
  return `no node has the external volume ${missing.Source}: check the name with "skein volume ls", create the volume, or remove "external"`;
}

/**
 * The API has no field for `external`. `docker stack deploy` and `skein` give every named volume options, and add the
 * stack's label unless the volume is external.
 */
function isExternal({ Type, Source = "", VolumeOptions: options }: Mount): boolean {
  if (Type !== "volume" || Source === "" || Source.includes("{{") || options === undefined) return false;
  return options.Labels === undefined && options.DriverConfig === undefined;
}
