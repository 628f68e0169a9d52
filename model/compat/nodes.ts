// Compatibility: stored data up to 0.1.

import { volumeStoreLabel } from "../cluster/volume.ts";
import { maxPathMtu, type Node } from "../node/node.ts";

/** Returns `maxPathMtu` for a node that has not measured its path MTU, so that such a node does not lower the MTU. */
export function getPathMtu({ description }: Pick<Node, "description">): number {
  return description?.pathMtu ?? maxPathMtu;
}

/** Returns undefined if the node was last seen with a version that did not report volumes. */
export function getVolumeStoreId(node: Node | undefined): string | undefined {
  return node?.description?.engineLabels?.[volumeStoreLabel];
}
