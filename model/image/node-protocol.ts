/* The messages of the image store between nodes: the report of a node's copies, and the channels that carry blobs. */

/** The node query whose reply is an `ImageStoreReport`. */
export const imageStoreTopic = "image-store";

/** The node replies when its report's version differs from `knownVersion`, or after `waitMs` at the latest. */
export interface ImageStoreQuery {
  readonly knownVersion?: string;
  readonly waitMs: number;
}

export interface ImageStoreReport {
  /** Changes whenever `images` changes, also across restarts. */
  readonly version: string;
  /** One entry for each assigned image with `isTarget`. An image is left out until the node has checked its files. */
  readonly images: readonly ImageCopy[];
}

export interface ImageCopy {
  readonly digest: string;
  /** `complete`: every blob is verified and flushed to disk. `failed`: the last attempt failed, and the node retries. */
  readonly state: "complete" | "fetching" | "failed";
  /** Set with `complete`. A cached index can gain a platform, and a report for fewer blobs is then outdated. */
  readonly blobCount?: number;
  /** Set with `failed`. */
  readonly error?: string;
}

/** The channel on which the target node sends a blob. It closes the channel with an error if it lacks the blob. */
export const getBlobChannel = "blob-get";

export interface GetBlobRequest {
  /** The digest of an image that is assigned to the requesting node and lists the blob. */
  readonly image: string;
  readonly digest: string;
  /** The number of bytes to skip, to resume a transfer. */
  readonly offset?: number;
}

/** The channel on which a manager sends a blob to a node. Nodes may not open it. */
export const putBlobChannel = "blob-put";
