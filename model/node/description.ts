import type { View } from "../cluster/view.ts";
import type { NodeId } from "../shared/id.ts";
import type { Node } from "./node.ts";

/** Tolerates a corrupt row, because messages about a quarantined node name it. */
export function getHostname({ description }: Pick<Node, "description">): string {
  const hostname: unknown = description?.hostname;
  return typeof hostname === "string" ? hostname : "";
}

/** Returns the subnets of the node's host. The caller must validate them. */
export function getHostSubnets({ description }: Node): readonly string[] {
  return description?.networks ?? [];
}

/** Returns whether the node is up and a host process is listening on the TCP port. */
export function isListening({ status, description }: Node, port: number): boolean {
  return status?.state === "ready" && description?.listening?.includes(port) === true;
}

/** Returns the node's hostname, or its ID if it has no hostname. */
export function getNodeName(view: View, id: NodeId): string {
  const node = view.node(id);
  return (node === undefined ? "" : getHostname(node)) || id;
}

/** Lists the first three hostnames, and counts the others. */
export function formatHostnames(nodes: readonly Node[]): string {
  const names = nodes.slice(0, 3).map(getHostname).join(", ");
  return nodes.length > 3 ? `${names} and ${nodes.length - 3} more` : names;
}
