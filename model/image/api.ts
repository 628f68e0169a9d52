import type { missingLayersRequestSchema, pushRequestSchema } from "../parse/image-request.ts";
import type { Parsed } from "../parse/schema.ts";

/*
 * The request and response types of the API under /skein/v1/images. Every endpoint accepts the query parameter `stack`.
 * A caller whose access is limited to one stack may omit the parameter.
 */

/** The content type of `POST /skein/v1/images/layers`. The body is a tar archive: plain, gzip or zstd. */
export const layerContentType = "application/vnd.skein.layer";

/** `POST /skein/v1/images/missing`. */
export type MissingLayersRequest = Parsed<typeof missingLayersRequestSchema>;

export interface MissingLayersResponse {
  /** The diff IDs of the layers that the client must upload. */
  readonly Missing: readonly string[];
}

/** The response to `POST /skein/v1/images/layers?diffId=…`. */
export interface LayerUploadResponse {
  readonly DiffID: string;
  readonly Digest: string;
  readonly Size: number;
}

/**
 * The body of `POST /skein/v1/images`. The managers generate the manifests, so the same image configs always produce
 * the same digest.
 */
export type PushImageRequest = Parsed<typeof pushRequestSchema>;

export interface PushImageResponse {
  /** The reference to use in a service spec, such as "app:v2@sha256:…". */
  readonly Reference: string;
  /** Set if the parameter `deferTag=true` took effect. The stack deploy must then set `TagImage`. */
  readonly IsTagDeferred?: true;
  readonly Digest: string;
  readonly Platforms: readonly Platform[];
  /** The hostnames of the nodes that have the image. */
  readonly Nodes: readonly string[];
  readonly Warnings: readonly string[];
}

export interface Platform {
  readonly OS: string;
  readonly Architecture: string;
  readonly Variant?: string;
}

/** An entry in the response to `GET /skein/v1/images`. An image has one entry for each stack that has tagged it. */
export interface ImageSummary {
  readonly Digest: string;
  /**
   * The digests of the image's config files, one for each platform. Docker displays a config digest as the image ID.
   */
  readonly ImageIDs: readonly string[];
  /** Empty if no tag points to the image. */
  readonly Tags: readonly string[];
  /** Empty if the image belongs to no stack. */
  readonly Stack: string;
  /** The source repository, if the image is cached from an external registry. */
  readonly Source?: string;
  /** The total size of the compressed blobs, in bytes. */
  readonly Size: number;
  readonly Platforms: readonly Platform[];
  /** RFC 3339. */
  readonly UpdatedAt: string;
  /** The nodes that have a complete copy. */
  readonly Nodes: readonly { readonly ID: string; readonly Hostname: string; readonly Available: boolean }[];
  /** The names of the services whose spec, history or tasks refer to the image. */
  readonly Services: readonly string[];
}

/**
 * The response to `DELETE /skein/v1/images?name=…`. The name is a tag, a digest or a unique prefix of a digest.
 * With `force=true`, the tag is removed even if a service runs the image.
 */
export interface RemoveImageResponse {
  readonly Untagged: readonly string[];
  /**
   * The digest of the deleted image. Absent if the image was kept, which happens if another tag or a service's history
   * still refers to it.
   */
  readonly Deleted?: string;
}
