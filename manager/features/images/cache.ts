import type { View } from "../../../model/cluster/view.ts";
import { isImageStoreAvailable, listAvailableImageHolders } from "../../../model/image/copies.ts";
import type { BlobDescriptor, ImageContent, ImagePlatform, StoredImage } from "../../../model/image/image.ts";
import { getImageOwner } from "../../../model/image/lookup.ts";
import type { Node } from "../../../model/node/node.ts";
import { isIndex, isSamePlatform } from "../../../model/registry/manifest.ts";
import type { NodeId } from "../../../model/shared/id.ts";

/** An image from an external registry that a stack needs. */
export interface RequiredImage {
  readonly stack: string;
  /** The registry and repository, such as "docker.io/library/nginx". */
  readonly source: string;
  readonly digest: string;
}

/** Maps the kernel's names of CPU architectures to the names in image manifests. */
const architectureNames: readonly (readonly [RegExp, string])[] = [
  [/^x86_64$/, "amd64"],
  [/^aarch64$/, "arm64"],
  [/^armv\d/, "arm"],
  [/^i\d86$/, "386"],
];

export function getNodePlatform({ description }: Node): ImagePlatform {
  const { os = "", architecture = "" } = description ?? {};
  return { os, architecture: architectureNames.find(([pattern]) => pattern.test(architecture))?.[1] ?? architecture };
}

/** Returns the platforms of all nodes, so that a task can move to any of these nodes. */
export function listClusterPlatforms(view: View): readonly ImagePlatform[] {
  const nodes = [...view.nodes()].filter(({ description }) => description !== undefined);
  return [...new Map(nodes.map(getNodePlatform).map((platform) => [JSON.stringify(platform), platform])).values()];
}

/** Returns the stack's stored copy of the image, if the node can currently pull that copy. */
export function findUsableCopy(view: View, { stack, digest }: RequiredImage, node: Node): StoredImage | undefined {
  const image = view.image(digest);
  if (image === undefined || getImageOwner(image, stack) === undefined) return undefined;
  const platform = getNodePlatform(node);
  const hasPlatform = !isIndex(image.mediaType) || image.platforms.some((one) => isSamePlatform(one, platform));
  return hasPlatform && listProviders(view, image).length > 0 ? image : undefined;
}

export interface DownloadPlan {
  /** The blobs that must come from the registry. */
  readonly missing: readonly BlobDescriptor[];
  /** The nodes that already have the remaining blobs, which are not listed in `missing`. */
  readonly seeds: readonly NodeId[];
}

/**
 * Plans the download of an image whose manifests were fetched with the stack's registry credentials. A manifest does
 * not prove that the stack may access the listed blobs, because a user can serve any manifest from their own registry.
 * Existing blobs are therefore reused only from the stack's own images, and from images of the same repository. Returns
 * undefined if caching the image would give the stack access to blobs that it must not read.
 */
export function planDownload(view: View, wanted: RequiredImage, { blobs }: ImageContent): DownloadPlan | undefined {
  const canReuseBlobs = ({ owners }: StoredImage): boolean =>
    owners.some(({ stack, source }) => stack === wanted.stack || source === wanted.source);
  const missing = new Map(blobs.map((blob) => [blob.digest, blob]));
  const stored = view.image(wanted.digest);
  if (stored !== undefined && !canReuseBlobs(stored) && !stored.blobs.every(({ digest }) => missing.has(digest)))
    return undefined;
  const seeds = new Set<NodeId>();
  for (const image of view.images()) {
    const providers = canReuseBlobs(image) ? listProviders(view, image) : [];
    for (const { digest, size } of providers.length === 0 ? [] : image.blobs) {
      if (missing.get(digest)?.size !== size) continue;
      missing.delete(digest);
      for (const id of providers) seeds.add(id);
    }
  }
  return { missing: [...missing.values()], seeds: [...seeds] };
}

/**
 * Returns available nodes that together have all blobs of the image. Returns an empty list if there are no such nodes.
 */
function listProviders(view: View, image: StoredImage): readonly NodeId[] {
  const holders = listAvailableImageHolders(view, image);
  const { seeds = [], failures = [] } = image;
  if (holders.length > 0) return holders;
  const available = seeds.filter((id) => isImageStoreAvailable(view.node(id)));
  // A failed copy indicates that the available seed nodes lack a blob, so these nodes cannot provide the image.
  return failures.length === 0 ? available : [];
}
