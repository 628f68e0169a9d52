import type { Instant } from "../../../base/clock.ts";
import { getDeletionTime } from "../../../model/cluster/clock-jump.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Volume } from "../../../model/cluster/volume.ts";
import { getImageOwner, getStackName } from "../../../model/image/lookup.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Preview } from "../../../model/stack/preview.ts";
import { isChosenEmpty, isDeletedCopy } from "../../../model/volume/copy-state.ts";
import { createUserLookup, getAvailability } from "../../volume/copies.ts";

/* Determines when a preview is removed, and what its removal has yet to delete. */

export function getExpiryTime(view: View, { expiresAt, renewedAt }: Preview): Instant {
  return getDeletionTime(view.cluster(), expiresAt, renewedAt);
}

/**
 * Returns the volumes that the preview has created. An engine sets a volume's labels only when it creates the volume.
 * A volume stays if an admin has mounted it in a service outside the preview.
 */
export function listOwnVolumes(view: View, stack: string): readonly Volume[] {
  const copies = [...view.volumes()].filter(
    (copy) => copy.stack === stack && copy.name.startsWith(`${stack}_`) && !isDeletedCopy(copy) && !isChosenEmpty(copy),
  );
  if (copies.length === 0) return [];
  const findUsers = createUserLookup(view);
  return copies.filter((copy) => findUsers(copy).every(({ spec }) => getStackName(spec.Labels) === stack));
}

export function hasImages(view: View, stack: string): boolean {
  return [...view.images()].some((image) => getImageOwner(image, stack) !== undefined);
}

/** Whether a preview that is being removed may still have containers or data on a node. */
export function hasRemains(view: View, stack: string): boolean {
  return (
    [...view.services()].some(({ spec }) => getStackName(spec.Labels) === stack) ||
    [...view.unfinishedBackupRuns()].some(({ service }) => service?.stack === stack) ||
    listOwnVolumes(view, stack).length > 0 ||
    listAwaitedHosts(view, stack).length > 0
  );
}

/** Returns the hosts that must return before the removal can finish. */
export function listAwaitedHosts(view: View, stack: string): readonly string[] {
  const removal = view.stack(stack)?.preview?.removal;
  if (removal === undefined) return [];
  const nodes = removal.nodeIds.flatMap((id) => view.node(id) ?? []).filter(({ status }) => status.state !== "ready");
  const copies = listOwnVolumes(view, stack).filter((copy) => getAvailability(view, copy) !== "available");
  return [...new Set([...nodes.map(getHostname), ...copies.map(({ hostname }) => hostname)])].sort();
}
