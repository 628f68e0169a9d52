import type { Cluster } from "../../../model/cluster/cluster.ts";
import { getTrustedRoots } from "../../../model/cluster/root-ca.ts";
import { isDownOrLocked, type Node } from "../../../model/node/node.ts";
import type { NodeId } from "../../../model/shared/id.ts";

/** A step of a CA rotation. */
export type CaRotationStep =
  /**
   * Every reachable node trusts the new root CA and has a certificate that the new root CA issued. The previous root CA
   * can now be removed.
   */
  | { readonly kind: "finish" }
  /**
   * All reachable nodes have switched to the new root CA. The unreachable nodes listed here switch automatically when
   * they reconnect.
   */
  | { readonly kind: "expect"; readonly nodes: readonly NodeId[] };

export interface CaRotationState {
  readonly cluster: Cluster;
  readonly nodes: Iterable<Node>;
  /** Managers that respond to Raft messages, regardless of their Docker Engine's state. */
  readonly reachable: ReadonlySet<NodeId>;
}

/** Returns the next step, or undefined if nodes are still rotating or the rotation is complete. */
export function getNextCaRotationStep({ cluster, nodes, reachable }: CaRotationState): CaRotationStep | undefined {
  const roots = getTrustedRoots(cluster);
  const unreachableNodeIds: NodeId[] = [];
  for (const { id, status, description } of nodes) {
    if (description?.tls?.trustRoot === roots) continue;
    if (!isDownOrLocked({ status }) || reachable.has(id)) return undefined;
    if (description !== undefined) unreachableNodeIds.push(id);
  }
  if (cluster.nextRoot !== undefined) return { kind: "finish" };
  return unreachableNodeIds.length === 0 ? undefined : { kind: "expect", nodes: unreachableNodeIds };
}
