import type { View } from "../../../../model/cluster/view.ts";
import { isIngressNode, isSelectedForIngress, listIngressNodes } from "../../../../model/http/ingress-node.ts";
import type { WitnessItem } from "../../../../model/http/proxy-items.ts";
import { getPublicAddresses, listClusterAddresses } from "../../../../model/http/public-address.ts";
import type { Node } from "../../../../model/node/node.ts";
import type { FaultGuard } from "../../../assign/fault-guard.ts";

/** Every proxy probes every witness. The list ignores the nodes' state, because each change reloads the proxies. */
const maxWitnesses = 5;

/** Returns the ingress nodes that a proxy asks whether another node can serve. See `ingress/health.ts`. */
export function listWitnesses(view: Pick<View, "nodes" | "cluster">, guard: FaultGuard): readonly WitnessItem[] {
  const witnesses: WitnessItem[] = [];
  for (const node of listIngressNodes(view).toSorted((left, right) => left.slice - right.slice))
    if (witnesses.length < maxWitnesses) guard.make(node, () => witnesses.push(toWitness(node)));
  return witnesses;
}

/** Returns a text that changes if a change of the node can affect the list. */
export function getWitnessFingerprint(node: Node | undefined): string {
  return node === undefined
    ? ""
    : JSON.stringify([toWitness(node), isIngressNode(node, false), isSelectedForIngress(node)]);
}

/** A node that is cut off from the cluster's network may still reach the public addresses. */
function toWitness(node: Node): WitnessItem {
  const addresses = new Set([...listClusterAddresses(node), ...getPublicAddresses(node)]);
  return { nodeIndex: node.slice, addresses: [...addresses] };
}
