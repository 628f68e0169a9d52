import type { Instant } from "../../base/clock.ts";
import type { NodeId } from "../../base/id.ts";
import type { Meta } from "../cluster/meta.ts";

/** An image in the cluster's image store. The row describes the image. The blobs are files on the holders. */
export interface StoredImage extends ImageContent {
  /** The digest of the image's manifest, or of its index if it has several platforms. */
  readonly id: string;
  readonly meta: Meta;
  /** The stacks that have pushed the image or may run it. The row is deleted with its last owner. */
  readonly owners: readonly ImageOwner[];
  /** The nodes that must keep a complete copy. */
  readonly targets: readonly NodeId[];
  /** The targets that have reported a complete copy. A holder may be down. */
  readonly holders: readonly NodeId[];
  /** Other nodes that have some of the blobs. They keep these blobs until the image has enough holders. */
  readonly seeds?: readonly NodeId[];
  /** The targets that have failed to fetch the image. They keep retrying until other nodes have replaced them. */
  readonly failures?: readonly CopyFailure[];
  /** Set if only users who may not deploy privileged services have pushed the image. */
  readonly isUnprivileged?: true;
}

export interface CopyFailure {
  readonly nodeId: NodeId;
  readonly error: string;
}

/** The part of an image that its digest determines. */
export interface ImageContent {
  /** The media type of the blob that has the image's digest. */
  readonly mediaType: string;
  /** Every blob of the image, each listed once: the index, the manifests, the configs and the layers. */
  readonly blobs: readonly BlobDescriptor[];
  readonly platforms: readonly ImagePlatform[];
}

export interface BlobDescriptor {
  /** Such as "sha256:" followed by 64 hexadecimal digits. */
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

/** Each stack has its own tags, so a push never changes what a name means for another stack. */
export interface ImageOwner {
  /** Empty for an image that was pushed without a stack, and for services outside of stacks. */
  readonly stack: string;
  /** Normalized names, such as "app:v2". */
  readonly tags: readonly string[];
  /** When the stack last pushed the image, started to use it, or moved a tag away from it. */
  readonly at: Instant;
  /** The tags without a stack by which the stack's services have deployed the image. These services may follow these tags. */
  readonly sharedTags?: readonly string[];
  /** Set if the stack's image is a cached copy from this repository of an outside registry. The engine can pull it itself. */
  readonly source?: string;
}

/** A layer that a client has uploaded for a push that is not complete yet. */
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

/** Whether the image is only a cached copy from a registry, and no stack has pushed it. */
export function isOnlyCached({ owners }: StoredImage): boolean {
  return owners.every(({ source }) => source !== undefined);
}
