import type { Node } from "../node/node.ts";

/** Node label: if any node has `true`, only those nodes run the proxy. `false` excludes a node. */
export const ingressLabel = "skein.ingress";

/** Returns the nodes that run the proxy while routes exist, whatever their state. */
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

/** A corrupt row without a spec must still be indexed. */
function getLabel({ spec }: Partial<Node>): string | undefined {
  return spec?.Labels?.[ingressLabel];
}
