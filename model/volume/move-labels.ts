import { getStandbyPolicy } from "../labels/features/standby.ts";
import { getLabel } from "../labels/table/read.ts";
import { volumeAffinityLabel } from "../labels/volume-affinity.ts";
import { getMode } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { invalid } from "../shared/error.ts";

/** Service label: with `on`, the service's volumes are moved to another node when their node is drained. */
const volumeMoveLabel = "skein.volume-move";
/** Service label: how long the old copy of a volume is kept after a move. */
const volumeMoveKeepLabel = "skein.volume-move-keep";

/** A service with a standby copy moves by default, because most of its data is already on another node. */
export function movesVolumesOnDrain({ Labels }: Pick<ServiceSpec, "Labels">): boolean {
  const value = Labels[volumeMoveLabel];
  return value === undefined ? getStandbyPolicy({ Labels }) !== undefined : value === "on";
}

export function getOldCopyRetentionMs({ Labels }: Pick<ServiceSpec, "Labels">): number {
  return getLabel(Labels, volumeMoveKeepLabel);
}

/** Throws INVALID if the service has the `skein.volume-move` label, but its volumes could never be moved. */
export function validateVolumeMove(spec: ServiceSpec): void {
  if (spec.Labels[volumeMoveLabel] !== "on") return;
  if (getMode(spec.Mode).kind !== "replicated")
    throw invalid(`label ${volumeMoveLabel}: only supported for replicated services; remove the label`);
  if (spec.Labels[volumeAffinityLabel] === "off")
    throw invalid(`label ${volumeMoveLabel} cannot be combined with ${volumeAffinityLabel}=off`);
}
