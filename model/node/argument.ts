import { chooseNodeArgument } from "../shared/node-advice.ts";
import { getHostname } from "./description.ts";
import type { Node } from "./node.ts";

/** Names a node in a command that users paste into a shell. */
export function getNodeArgument(node: Node, nodes: Iterable<Node>): string {
  return chooseNodeArgument(node.id, getHostname(node), Array.from(nodes, getHostname));
}
