import type { imageCopySchema, imageStoreReportSchema } from "../parse/image-message.ts";
import type { Parsed } from "../parse/schema.ts";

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

export type ImageStoreReport = Parsed<typeof imageStoreReportSchema>;

export type ImageCopy = Parsed<typeof imageCopySchema>;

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
