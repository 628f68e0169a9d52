import { getHostname } from "./description.ts";
import type { Node } from "./node.ts";

/**
 * Names a node in a command that users paste into a shell. Hostnames are untrusted and need not be unique, so the ID
 * replaces a hostname that has special characters or occurs twice in `hostnames`.
 */
export function chooseNodeArgument(id: string, hostname: string, hostnames: readonly string[]): string {
  const isUnique = hostnames.indexOf(hostname) === hostnames.lastIndexOf(hostname);
  return isUnique && /^\w[\w.-]*$/.test(hostname) ? hostname : id;
}

export function getNodeArgument(node: Node, nodes: Iterable<Node>): string {
  return chooseNodeArgument(node.id, getHostname(node), Array.from(nodes, getHostname));
}
