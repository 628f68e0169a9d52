import type { Node } from "../node/node.ts";

/** Node label: if it is `true` on any node, only the nodes with that value run the proxy. `false` excludes a node. */
export const ingressLabel = "skein.ingress";

/** Returns the nodes that are selected to run the proxy when routes exist, including nodes that are down. */
export function listIngressNodes(view: { nodes(): Iterable<Node> }): readonly Node[] {
  const nodes = [...view.nodes()];
  const hasSelection = nodes.some(isSelectedForIngress);
  return nodes.filter((node) => isIngressNode(node, hasSelection));
}

/** `hasSelection` is true if any node of the cluster has the label `skein.ingress=true`. */
export function isIngressNode(node: Node, hasSelection: boolean): boolean {
  if (node.description?.proxy === undefined) return false;
  return hasSelection ? isSelectedForIngress(node) : getLabel(node) !== "false";
}

export function isSelectedForIngress(node: Node): boolean {
  return getLabel(node) === "true";
}

/** Tolerates a missing spec, because even a corrupt node object must be indexed. */
function getLabel({ spec }: Partial<Node>): string | undefined {
  return spec?.Labels?.[ingressLabel];
}
