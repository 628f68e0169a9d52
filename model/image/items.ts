import type { NodeId } from "../../base/id.ts";
import type { BlobDescriptor } from "./image.ts";

/**
 * An image that this node must hold, that a task on this node uses, or for which this node has blobs that the holders
 * still need. The node deletes no blob that an item lists. Key "image/<digest>".
 */
export interface ImageItem {
  readonly kind: "image";
  readonly digest: string;
  readonly mediaType: string;
  /** Includes the blob with the image's digest. */
  readonly blobs: readonly BlobDescriptor[];
  /** The other nodes to fetch blobs from, in order of preference. A source may lack some of the blobs. */
  readonly sources: readonly NodeId[];
  /** If set, the node must fetch all blobs and report the result. Otherwise it fetches a blob when the engine requests it. */
  readonly isTarget?: true;
}

/** A layer that was uploaded to this node for a push that is not complete yet. Key "blob/<digest>". */
export interface BlobItem {
  readonly kind: "blob";
  readonly digest: string;
}
