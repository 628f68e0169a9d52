import type { View } from "../cluster/view.ts";
import type { Node } from "../node/node.ts";
import type { NodeId } from "../shared/id.ts";
import type { StoredImage } from "./image.ts";

/** The number of available nodes that must have each image. */
export const targetImageCopyCount = 2;

/**
 * Whether the images on this node are considered available. A node in the `unknown` state qualifies, because all nodes
 * are briefly in that state after a leader change, and a leader change must not trigger image transfers.
 */
export function isImageStoreAvailable(node: Node | undefined): boolean {
  return node?.status.state === "ready" || node?.status.state === "unknown";
}

export function listAvailableImageHolders(view: View, { holders }: StoredImage): readonly NodeId[] {
  return holders.filter((id) => isImageStoreAvailable(view.node(id)));
}

/**
 * Returns the number of nodes that must store an image before a push completes. It is less than `targetImageCopyCount` only if too
 * few nodes are available.
 */
export function getRequiredImageCopyCount(view: View): number {
  let availableNodeCount = 0;
  for (const node of view.nodes())
    if (isImageStoreAvailable(node) && ++availableNodeCount === targetImageCopyCount) break;
  return Math.max(availableNodeCount, 1);
}

/** Returns the nodes that may have blobs of the image. Nodes with a complete copy come first. */
export function listImageSourceNodes({ holders, seeds = [], targets }: StoredImage): readonly NodeId[] {
  return [...new Set([...holders, ...seeds, ...targets])];
}
