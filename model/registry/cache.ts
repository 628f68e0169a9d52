import type { Labels } from "../cluster/meta.ts";
import type { BlobDescriptor, ImagePlatform } from "../image/image.ts";
import type { TaskId } from "../shared/id.ts";

/*
 * The image cache downloads each image from its external registry only once, and keeps it in the cluster's image store.
 * If a worker does not have a task's image, it sends a `claim` request. The leader grants the download lease to one
 * task, and the other tasks wait until the download has finished.
 */

/**
 * Swarm label: `false` disables the cache, so that each Docker Engine pulls images directly from external registries.
 */
export const imageCacheLabel = "skein.image-cache";

export function isImageCacheOn(labels: Labels | undefined): boolean {
  return labels?.[imageCacheLabel] !== "false";
}

/** The JSON payload of the `CacheImage` RPC. `manifests` contains the registry's unmodified manifests, in base64. */
export type CacheRequest = { readonly taskId: TaskId } & CacheStep;

export type CacheStep =
  | { readonly step: "claim" }
  /** Extends the download lease. After a leader change, this also notifies the new leader of the download. */
  | { readonly step: "renew" }
  | { readonly step: "plan"; readonly manifests: readonly string[] }
  | { readonly step: "finish"; readonly manifests: readonly string[]; readonly downloaded: readonly string[] }
  /**
   * Releases the download lease. If the download failed, the waiting tasks pull the image through their Docker Engines.
   * Otherwise another task gets the lease.
   */
  | { readonly step: "release"; readonly hasFailed: boolean };

export type CacheResponse =
  | { readonly action: "useEngine" }
  /**
   * The image is already in the image store. The worker can use it once the image's assignment lists `blobCount` blobs.
   */
  | { readonly action: "useStore"; readonly blobCount: number }
  /** Another task is downloading the image. The worker must repeat its `claim` request. */
  | { readonly action: "wait"; readonly hostname: string }
  | { readonly action: "getManifests"; readonly platforms: readonly ImagePlatform[] }
  /** Lists the configs and layers that are not in the image store yet. */
  | { readonly action: "getBlobs"; readonly blobs: readonly BlobDescriptor[] }
  | { readonly action: "none" };

export const imageCacheTimeouts = {
  /** How long the leader keeps a `claim` request open before it responds with `wait`. */
  pollMs: 5_000,
  renewMs: 2_000,
  leaseMs: 20_000,
  /**
   * How long the stack's tasks bypass the cache after a failed download. During this time, their Docker Engines pull
   * the image directly.
   */
  failureMs: 30_000,
} as const;

export const maxCacheRequestBytes = 1024 * 1024;
