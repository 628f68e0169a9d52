import type { Node } from "../model/node/node.ts";

/**
 * A placeholder that replaces a quarantined node during planning. The placeholder accepts no new tasks and keeps the
 * node's current tasks. All other fields of the stored node are omitted, because they may be corrupt. The placeholder
 * itself is never stored.
 */
interface PlaceholderNode extends Node {
  readonly quarantineReason: string;
}

export function createPlaceholderNode(node: Node, quarantineReason: string): Node {
  const { id, meta, slice, status, spec } = node;
  const isDown = status?.state === "down"; // Use optional chaining, because any field may be missing from a corrupt node.
  const placeholder: PlaceholderNode = {
    id,
    meta,
    slice,
    quarantineReason,
    role: "worker",
    dataPathAddress: "",
    // Keep the availability "drain", so that draining a quarantined node still moves its tasks.
    spec: { Labels: {}, Role: "worker", Availability: spec?.Availability === "drain" ? "drain" : "pause" },
    status: {
      state: isDown ? "down" : "unknown",
      message: "",
      address: "",
      ...(isDown && typeof status.downSince === "number" && { downSince: status.downSince }),
    },
  };
  return placeholder;
}

/** Returns why the node is quarantined, or undefined if it is not. */
export function getNodeQuarantineReason(node: Node): string | undefined {
  return (node as Partial<PlaceholderNode>).quarantineReason; // Only a placeholder has this field.
}
