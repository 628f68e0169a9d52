import type { Instant } from "../../base/clock.ts";
import type { Meta } from "../cluster/meta.ts";
import type { NodeId } from "../shared/id.ts";

/**
 * The metadata of an image in the cluster's image store. The blobs are stored as files on the nodes listed in
 * `holders`.
 */
export interface StoredImage extends ImageContent {
  /** The digest of the image's manifest, or of its index if it has several platforms. */
  readonly id: string;
  readonly meta: Meta;
  /**
   * The stacks that have pushed the image or are allowed to run it. The image is deleted when its last owner is
   * removed.
   */
  readonly owners: readonly ImageOwner[];
  /** The nodes that must keep a complete copy. */
  readonly targets: readonly NodeId[];
  /** The nodes in `targets` that have reported a complete copy of the image. Some of them may be down. */
  readonly holders: readonly NodeId[];
  /**
   * Other nodes that have some of the blobs. They keep these blobs until enough nodes have a complete copy of the
   * image.
   */
  readonly seeds?: readonly NodeId[];
  /**
   * The nodes in `targets` that have failed to fetch the image. Each of these nodes keeps retrying until another node
   * replaces it as a target.
   */
  readonly failures?: readonly CopyFailure[];
  /** Set if the image was pushed only by users who may not deploy privileged services. */
  readonly isUnprivileged?: true;
}

export interface CopyFailure {
  readonly nodeId: NodeId;
  readonly error: string;
}

/** The fields of an image that are determined by its digest. */
export interface ImageContent {
  /** The media type of the image's top-level manifest or index. */
  readonly mediaType: string;
  /** Every blob of the image, each listed once: the index, the manifests, the configs and the layers. */
  readonly blobs: readonly BlobDescriptor[];
  readonly platforms: readonly ImagePlatform[];
}

export interface BlobDescriptor {
  /** The digest, in the form "sha256:" followed by 64 hexadecimal digits. */
  readonly digest: string;
  readonly size: number;
  readonly mediaType: string;
  /** The digest of the uncompressed layer. Set only if Skein has computed it from the blob. */
  readonly diffId?: string;
}

/** Uses the names of the OCI image specification, such as "linux", "arm64" and "v8". */
export interface ImagePlatform {
  readonly os: string;
  readonly architecture: string;
  readonly variant?: string;
}

/**
 * A stack that owns an image. Each stack has its own tags, so pushing to one stack never changes another stack's tags.
 */
export interface ImageOwner {
  /** Empty for an image that was pushed without a stack, and for services outside of stacks. */
  readonly stack: string;
  /** Normalized names, such as "app:v2". */
  readonly tags: readonly string[];
  /**
   * The time of the stack's latest activity on the image: pushing it, starting to use it, or moving one of its tags to
   * another image.
   */
  readonly at: Instant;
  /**
   * The shared tags (tags that belong to no stack) through which this stack's services have deployed the image. The
   * services are allowed to track these tags with `skein.follow`.
   */
  readonly sharedTags?: readonly string[];
  /**
   * The source repository, if the image is cached from an external registry. The Docker Engine can also pull a cached
   * image directly from that repository.
   */
  readonly source?: string;
}

/** A layer that a client has uploaded as part of an unfinished push. */
export interface LayerUpload {
  /** See `getUploadId`. */
  readonly id: string;
  readonly meta: Meta;
  readonly stack: string;
  readonly layer: Layer;
  /** The node that stores the layer. */
  readonly nodeId: NodeId;
}

export type Layer = BlobDescriptor & { readonly diffId: string };

export const mediaTypes = {
  index: "application/vnd.oci.image.index.v1+json",
  manifest: "application/vnd.oci.image.manifest.v1+json",
  config: "application/vnd.oci.image.config.v1+json",
  tarLayer: "application/vnd.oci.image.layer.v1.tar",
  gzipLayer: "application/vnd.oci.image.layer.v1.tar+gzip",
  zstdLayer: "application/vnd.oci.image.layer.v1.tar+zstd",
} as const;

/** The image store supports only SHA-256. A valid digest is safe to use in a file name. */
export function isDigest(value: unknown): value is string {
  return typeof value === "string" && /^sha256:[0-9a-f]{64}$/.test(value);
}

export function getUploadId(stack: string, diffId: string): string {
  return `${stack}/${diffId}`;
}

export function listConfigDigests({ blobs }: ImageContent): readonly string[] {
  return blobs.filter(({ mediaType }) => mediaType === mediaTypes.config).map(({ digest }) => digest);
}

/** Whether the image is only cached from an external registry, and has not been pushed by any stack. */
export function isCacheOnlyImage({ owners }: StoredImage): boolean {
  return owners.every(({ source }) => source !== undefined);
}
