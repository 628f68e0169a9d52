import type { Node } from "../model/node/node.ts";

/**
 * What plans see of a node that is set aside: it takes nothing, what it has stays, and nothing else of its row is read.
 * Never stored.
 */
interface StandIn extends Node {
  readonly whyAside: string;
}

export function standInFor(node: Node, whyAside: string): Node {
  const { id, meta, slice, status, spec } = node;
  const isDown = status?.state === "down"; // Its row may lack anything.
  const standIn: StandIn = {
    id,
    meta,
    slice,
    whyAside,
    role: "worker",
    dataPathAddress: "",
    // Whoever drains it gets its tasks away.
    spec: { Labels: {}, Role: "worker", Availability: spec?.Availability === "drain" ? "drain" : "pause" },
    status: {
      state: isDown ? "down" : "unknown",
      message: "",
      address: "",
      ...(isDown && typeof status.downSince === "number" && { downSince: status.downSince }),
    },
  };
  return standIn;
}

/** Undefined for a node that is not set aside. */
export function whyAside(node: Node): string | undefined {
  return (node as Partial<StandIn>).whyAside; // Only a stand-in has it.
}
