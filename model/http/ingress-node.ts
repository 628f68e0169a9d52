import type { View } from "../cluster/view.ts";
import { awaitsEncryption } from "../network/encryption.ts";
import type { Node } from "../node/node.ts";

/**
 * Node label that selects the nodes that run the proxy. If any node has the value `true`, only nodes with `true` run
 * the proxy. The value `false` excludes a node.
 */
export const ingressLabel = "skein.ingress";

/** Returns the nodes that must run the proxy if the cluster has routes. The list includes nodes that are down. */
export function listIngressNodes(view: Pick<View, "nodes" | "cluster">): readonly Node[] {
  const nodes = [...view.nodes()].filter(({ id }) => !awaitsEncryption(view.cluster(), id));
  const hasLabeledIngressNodes = nodes.some(isSelectedForIngress);
  return nodes.filter((node) => isIngressNode(node, hasLabeledIngressNodes));
}

/** `hasLabeledIngressNodes` is true if any node of the cluster has the label `skein.ingress=true`. */
export function isIngressNode(node: Node, hasLabeledIngressNodes: boolean): boolean {
  if (!node.description) return false;
  return hasLabeledIngressNodes ? isSelectedForIngress(node) : getIngressLabelValue(node) !== "false";
}

export function isSelectedForIngress(node: Node): boolean {
  return getIngressLabelValue(node) === "true";
}

/** Tolerates a missing spec, because even a corrupt node object must be indexed. */
function getIngressLabelValue({ spec }: Partial<Node>): string | undefined {
  return spec?.Labels?.[ingressLabel];
}
