import type { Instant } from "../../../base/clock.ts";
import { getDeletionTime } from "../../../model/cluster/clock-jump.ts";
import type { View } from "../../../model/cluster/view.ts";
import { listImageSourceNodes } from "../../../model/image/copies.ts";
import { type ImageOwner, isCacheOnlyImage, type StoredImage } from "../../../model/image/image.ts";
import { unusedImageGraceMs, uploadGraceMs } from "../../../model/image/limits.ts";
import { hasNearlyFullDisk } from "../../../model/node/full-disk.ts";
import { isImageCacheOn } from "../../../model/registry/cache.ts";
import { listImageReferences } from "./references.ts";

export interface ImageGarbage {
  /**
   * The images that lose at least one owner. Each image lists only its remaining owners. An image without owners must
   * be deleted.
   */
  readonly images: readonly StoredImage[];
  readonly uploadIds: readonly string[];
}

/**
 * Finds the stacks that own an image but no longer need it for any tag, service, revision or task. Also finds layers
 * that are left over from abandoned pushes.
 */
export function findGarbage(view: View, now: Instant): ImageGarbage {
  const isOlderThan = (graceMs: number, since: Instant): boolean =>
    now >= getDeletionTime(view.cluster(), since + graceMs, since);
  const uploadIds = [...view.layerUploads()]
    .filter(({ meta, nodeId }) => isOlderThan(uploadGraceMs, meta.createdAt) || view.node(nodeId) === undefined)
    .map(({ id }) => id);
  const isCacheOn = isImageCacheOn(view.cluster()?.spec.Labels);
  const isDisabledCacheEntry = ({ source, tags }: ImageOwner): boolean =>
    !isCacheOn && source !== undefined && tags.length === 0;
  const isExpired = (owner: ImageOwner): boolean =>
    isDisabledCacheEntry(owner) || (owner.tags.length === 0 && isOlderThan(unusedImageGraceMs, owner.at));
  const candidates = [...view.images()].filter(({ owners }) => owners.some(isExpired));
  if (candidates.length === 0) return { images: [], uploadIds };
  const references = listImageReferences(view);
  const images = candidates.flatMap((image) => {
    // If a disk is nearly full, evict a cached image even if a rollback might need it. The image can be downloaded from
    // the registry again.
    const isEvictable =
      isCacheOnlyImage(image) && listImageSourceNodes(image).some((id) => hasNearlyFullDisk(view.node(id)));
    const users = references.get(image.id)?.filter(({ isCurrent, hasTask }) => !isEvictable || isCurrent || hasTask);
    const stacks = new Set(users?.map(({ stack }) => stack));
    const owners = image.owners.filter(
      (owner) => !isExpired(owner) || (stacks.has(owner.stack) && !isDisabledCacheEntry(owner)),
    );
    return owners.length === image.owners.length ? [] : [{ ...image, owners }];
  });
  return { images, uploadIds };
}
