import type { Node } from "../model/node/node.ts";

/**
 * A placeholder that replaces a quarantined node during planning. It accepts no new tasks and keeps its current tasks.
 * It omits all other fields of the stored node, which may be corrupt. The placeholder itself is never stored.
 */
interface PlaceholderNode extends Node {
  readonly quarantineReason: string;
}

export function createPlaceholderNode(node: Node, quarantineReason: string): Node {
  const { id, meta, slice, status, spec } = node;
  const isDown = status?.state === "down"; // A corrupt node may lack any field.
  const placeholder: PlaceholderNode = {
    id,
    meta,
    slice,
    quarantineReason,
    role: "worker",
    dataPathAddress: "",
    // Draining a quarantined node must still move its tasks.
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
