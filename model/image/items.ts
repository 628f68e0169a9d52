import type { Instant } from "../../base/clock.ts";
import type { NodeId } from "../shared/id.ts";
import type { BlobDescriptor } from "./image.ts";

/**
 * An image assigned to this node, for one of three reasons: the node must store a copy, a task on the node uses the
 * image, or the node has blobs that other nodes still need to fetch. The node never deletes a blob that is listed in an
 * assignment. Key "image/<digest>".
 */
export interface ImageItem {
  readonly kind: "image";
  readonly digest: string;
  readonly mediaType: string;
  /** All blobs of the image, including its top-level manifest or index. */
  readonly blobs: readonly BlobDescriptor[];
  /** The other nodes to fetch blobs from, in order of preference. A source may lack some of the blobs. */
  readonly sources: readonly NodeId[];
  /**
   * If set, the node must fetch all blobs and report the result. Otherwise the node fetches each blob only when the
   * Docker Engine requests it.
   */
  readonly isTarget?: true;
  /**
   * The time of the last push, while the node's copy is incomplete. A push thus changes the item, which makes the node
   * retry a failed copy at once. Its next regular retry could come after the push has timed out.
   */
  readonly pushedAt?: Instant;
}

/** A layer that was uploaded to this node as part of an unfinished push. Key "blob/<digest>". */
export interface BlobItem {
  readonly kind: "blob";
  readonly digest: string;
}
