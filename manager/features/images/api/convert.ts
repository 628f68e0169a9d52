import type { View } from "../../../../model/cluster/view.ts";
import type { ImageSummary, Platform } from "../../../../model/image/api.ts";
import { isImageStoreAvailable } from "../../../../model/image/copies.ts";
import {
  type ImageOwner,
  type ImagePlatform,
  listConfigDigests,
  type StoredImage,
} from "../../../../model/image/image.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { formatRfc3339 } from "../../../api/convert/meta.ts";
import { listImageReferences } from "../references.ts";

/** Lists the images, newest first. If `stack` is set, only the images of that stack are listed. */
export function listImageSummaries(view: View, stack: string | undefined): readonly ImageSummary[] {
  const entries = [...view.images()].flatMap((image) =>
    listOwnersToShow(image, stack).map((owner) => ({ image, owner })),
  );
  const references = entries.length === 0 ? undefined : listImageReferences(view);
  return entries
    .sort((left, right) => right.owner.at - left.owner.at)
    .map(({ image, owner }) => ({
      Digest: image.id,
      ImageIDs: listConfigDigests(image),
      Tags: owner.tags,
      Stack: owner.stack,
      ...(owner.source !== undefined && { Source: owner.source }),
      Size: image.blobs.reduce((sum, { size }) => sum + size, 0),
      Platforms: image.platforms.map(convertPlatform),
      UpdatedAt: formatRfc3339(owner.at),
      Nodes: image.holders.map((ID) => ({
        ID,
        Hostname: getNodeName(view, ID),
        Available: isImageStoreAvailable(view.node(ID)),
      })),
      Services: (references?.get(image.id) ?? [])
        .filter((reference) => reference.stack === owner.stack || (owner.stack === "" && stack === undefined))
        .map(({ service }) => service)
        .sort(),
    }));
}

/**
 * Returns the stacks under which the image is listed. If the image has a tag that belongs to no stack, a stack is
 * included only if it has its own tag for the image.
 */
function listOwnersToShow({ owners }: StoredImage, stack: string | undefined): readonly ImageOwner[] {
  if (stack !== undefined) return owners.filter((owner) => owner.stack === stack);
  const isShared = owners.some((owner) => owner.stack === "" && owner.tags.length > 0);
  return isShared ? owners.filter(({ tags }) => tags.length > 0) : owners;
}

export function convertPlatform({ os, architecture, variant }: ImagePlatform): Platform {
  return { OS: os, Architecture: architecture, ...(variant !== undefined && { Variant: variant }) };
}
