import { invalid } from "../../base/error.ts";
import type { TaskId } from "../../base/id.ts";
import type { Labels } from "../cluster/meta.ts";
import type { BlobDescriptor, ImagePlatform } from "../image/image.ts";

/*
 * The image cache downloads an image from an outside registry once, into the cluster's image store. A worker that lacks
 * a task's image sends `claim`. The leader gives one task the lease for the download, and the other tasks wait for it.
 */

/** Swarm label: `false` makes every Docker Engine pull outside images itself. */
export const imageCacheLabel = "skein.image-cache";

export function isImageCacheOn(labels: Labels | undefined): boolean {
  return labels?.[imageCacheLabel] !== "false";
}

/** Returns the swarm's labels after an update. An update that omits the label keeps its value. Throws INVALID. */
export function withImageCacheLabel(labels: Labels, before: Labels): Labels {
  const value = labels[imageCacheLabel] ?? before[imageCacheLabel];
  if (value === undefined) return labels;
  if (value === "true" || value === "false") return { ...labels, [imageCacheLabel]: value };
  throw invalid(`Labels.${imageCacheLabel}: "${value}" is not true or false`);
}

/** The JSON of the RPC `CacheImage`. `manifests` holds the registry's bytes in base64. */
export type CacheRequest = { readonly taskId: TaskId } & CacheStep;

export type CacheStep =
  | { readonly step: "claim" }
  /** Extends the lease. A new leader also learns of the download this way. */
  | { readonly step: "renew" }
  | { readonly step: "plan"; readonly manifests: readonly string[] }
  | { readonly step: "finish"; readonly manifests: readonly string[]; readonly downloaded: readonly string[] }
  /** Ends the lease. After a failure, the waiting tasks use their engines. Otherwise another task takes over. */
  | { readonly step: "release"; readonly hasFailed: boolean };

export type CacheResponse =
  | { readonly action: "useEngine" }
  /** The image is in the store. Its assignment is current once it lists this many blobs. */
  | { readonly action: "useStore"; readonly blobCount: number }
  /** Another task downloads the image. The worker must claim again. */
  | { readonly action: "wait"; readonly hostname: string }
  | { readonly action: "getManifests"; readonly platforms: readonly ImagePlatform[] }
  /** Lists the configs and layers that the cluster lacks. */
  | { readonly action: "getBlobs"; readonly blobs: readonly BlobDescriptor[] }
  | { readonly action: "none" };

export const cacheTimes = {
  /** How long the leader holds a `claim` before it responds with `wait`. */
  pollMs: 5_000,
  renewMs: 2_000,
  leaseMs: 20_000,
  /** How long a failed download sends the stack's tasks to their engines. */
  failureMs: 30_000,
} as const;

export const cacheRequestBytesMax = 1024 * 1024;
