import type { Node } from "../../model/api/responses.ts";
import { getNodeName } from "../machine/cluster.ts";

/*
 * The advice for failed nodes. Only the user can tell a lost node from a partitioned node that still runs containers.
 * The takeover therefore continues without a node only after the user has removed it from the Swarm.
 */

export function describeLostNode(node: Node, cause = `the node is ${node.Status.State}`): string {
  const name = getNodeName(node);
  const demote = node.Spec.Role === "manager" ? `docker node demote ${name} && ` : "";
  return `${cause}. Bring ${name} back online. If it is permanently lost, run \`${demote}docker node rm --force ${name}\` on a Swarm manager`;
}

/** Returns the advice for each Swarm node that is not ready. */
export function describeLostNodes(nodes: readonly Node[]): readonly string[] {
  return nodes
    .filter(({ Status }) => Status.State !== "ready")
    .map((node) => `node ${getNodeName(node)}: ${describeLostNode(node)}`);
}

export const lostManagerAdvice =
  "Swarm does not respond. Bring its managers back online, or specify another manager as the first argument. " +
  "If half or more of the managers are permanently lost, run `docker swarm init --force-new-cluster` and `skein swarm init --force-new-cluster` on a remaining manager.";
