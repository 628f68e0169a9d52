import type { NodeId } from "../../base/id.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import { getTrustedRoots } from "../../model/cluster/root-ca.ts";
import { isDownOrLocked, type Node } from "../../model/node/node.ts";

/** A step of the nodes' move to another root certificate. */
export type RootStep =
  /** Everybody who is there trusts the next root and has its certificate, so that the former one can go. */
  | { readonly kind: "finish" }
  /** Only nodes that are away have not moved. They do so by themselves when they return. */
  | { readonly kind: "expect"; readonly nodes: readonly NodeId[] };

export interface RootMoveState {
  readonly cluster: Cluster;
  readonly nodes: Iterable<Node>;
  /** Managers that answer in Raft, whatever their containers do. */
  readonly reachable: ReadonlySet<NodeId>;
}

/** The next step, or undefined while nodes still have to move, and when all have. */
export function nextRootStep({ cluster, nodes, reachable }: RootMoveState): RootStep | undefined {
  const roots = getTrustedRoots(cluster);
  const away: NodeId[] = [];
  for (const { id, status, description } of nodes) {
    if (description?.tls?.trustRoot === roots) continue;
    if (!isDownOrLocked({ status }) || reachable.has(id)) return undefined;
    if (description !== undefined) away.push(id);
  }
  if (cluster.nextRoot !== undefined) return { kind: "finish" };
  return away.length === 0 ? undefined : { kind: "expect", nodes: away };
}
