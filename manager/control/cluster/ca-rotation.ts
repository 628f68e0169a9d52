import type { Cluster } from "../../../model/cluster/cluster.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import type { RootChange } from "../../../model/cluster/root-ca.ts";
import type { Node, TlsDescription } from "../../../model/node/node.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { Draft } from "../../store/draft.ts";
import { done, getCluster } from "../check.ts";

/**
 * The time to allow for each node in a CA rotation. The leader can sign about 100 certificates per second while doing
 * its other work.
 */
const rotationMsPerNode = 10;
/**
 * The maximum number of previous root CAs to keep. Each previous root CA adds half a kilobyte to every TLS handshake.
 */
const maxPreviousRoots = 20;

/** Returns the updated cluster object after a user changes the root CA. Throws PRECONDITION or OUT_OF_SEQUENCE. */
export function applyRootChange(draft: Draft, cluster: Cluster, change: RootChange): Cluster {
  const { nextRoot, ...rest } = cluster;
  const rootMoveMs = [...draft.nodes()].length * rotationMsPerNode;
  if (change.kind === "stay") {
    return { ...rest, rootCa: change.root, ...(nextRoot !== undefined && { rootMoveMs }) };
  }
  // Reject the change unless the new root CA was cross-signed by the current root CA. The current root CA differs if
  // another rotation has finished since the cross-signing.
  if (change.from !== cluster.rootCa.certificate) throw new SkeinError("OUT_OF_SEQUENCE", {});
  return { ...rest, nextRoot: change.root, rootMoveMs };
}

/** Completes a CA rotation. The join tokens are replaced too, because they contain the root CA's digest. */
export function finishRotation(
  draft: Draft,
  { certificate, joinTokens }: Command & { kind: "finishRoot" },
): CommandResult {
  const { nextRoot, parentTokens: _, ...cluster } = getCluster(draft);
  if (nextRoot?.certificate !== certificate) return done;
  const { crossSigned, ...rootCa } = nextRoot;
  const retiredRoot = { certificate: cluster.rootCa.certificate, successor: crossSigned };
  // If a previous root CA becomes the current root again, drop it from the list of previous roots.
  const previous = (cluster.formerRoots ?? []).filter((root) => root.certificate !== certificate);
  draft.put("cluster", {
    ...cluster,
    rootCa,
    joinTokens,
    ...(cluster.derivedTokens !== undefined && { derivedTokens: [] }),
    formerRoots: [...previous, retiredRoot].slice(-maxPreviousRoots),
  });
  return done;
}

/**
 * Marks unreachable nodes as already switched to the new root CA. Otherwise, a client that waits for the end of the CA
 * rotation would have to wait for those nodes.
 */
export function markNodesRotated(draft: Draft, { nodes, tls }: Command & { kind: "expectOnRoot" }): CommandResult {
  for (const id of nodes) {
    const node = draft.node(id);
    if (node !== undefined) draft.put("node", withTlsInfo(node, tls));
  }
  return done;
}

/** Returns the node with its TLS info updated to the given root CA. */
export function withTlsInfo(node: Node, tls: TlsDescription): Node {
  return node.description === undefined ? node : { ...node, description: { ...node.description, tls } };
}
