/*
 * The messages that nodes exchange for the image store: reports of which images a node has, and the channels that
 * transfer blobs.
 */

/**
 * The node replies as soon as the version of its report differs from `knownVersion`, or after `waitMs` at the latest.
 */
export interface ImageStoreQuery {
  readonly knownVersion?: string;
  readonly waitMs: number;
}

export interface ImageStoreReport {
  /** A value that changes whenever `images` changes, even if the node restarts in between. */
  readonly version: string;
  /** One entry for each assigned image with `isTarget`. An image is left out until the node has checked its files. */
  readonly images: readonly ImageCopy[];
}

export interface ImageCopy {
  readonly digest: string;
  /** `complete`: every blob is verified and flushed to disk. `failed`: the last attempt failed, and the node retries. */
  readonly state: "complete" | "fetching" | "failed";
  /**
   * The number of blobs that the node has. Set if the state is `complete`. The count is used to detect an outdated
   * report, because a cached image gets more blobs when a platform is added.
   */
  readonly blobCount?: number;
  /** The error message, if the state is `failed`. */
  readonly error?: string;
}

/**
 * The channel for downloading a blob from a node. The node closes the channel with an error if it does not have the
 * blob.
 */
export const blobDownloadChannel = "blob-get";

export interface GetBlobRequest {
  /** The digest of an image that contains the blob. The image must be assigned to the requesting node. */
  readonly image: string;
  readonly digest: string;
  /** The number of bytes to skip, to resume a transfer. */
  readonly offset?: number;
}

/** The channel on which a manager sends a blob to a node. Nodes may not open it. */
export const blobUploadChannel = "blob-put";
