import { SkeinError } from "../../base/error.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import type { RootChange } from "../../model/cluster/root-ca.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node, TlsDescription } from "../../model/node/node.ts";
import type { Draft } from "../store/draft.ts";
import { clusterOf, done, precondition } from "./check.ts";

/** The leader signs about a hundred certificates a second beside its other work. */
const moveMsPerNode = 10;
/** Each former root makes every handshake half a kilobyte longer. */
const formerRootsMax = 20;

/** The cluster's row after a user's change of the root certificate. Throws PRECONDITION, OUT_OF_SEQUENCE. */
export function withRoot(draft: Draft, cluster: Cluster, change: RootChange): Cluster {
  const { nextRoot, ...rest } = cluster;
  const rootMoveMs = [...draft.nodes()].length * moveMsPerNode;
  if (change.kind === "stay") {
    return { ...rest, rootCa: change.root, ...(nextRoot !== undefined && { rootMoveMs }) };
  }
  // The former rotation has ended since the new root was signed.
  if (change.from !== cluster.rootCa.certificate) throw new SkeinError("OUT_OF_SEQUENCE", {});
  if (nextRoot?.certificate !== change.root.certificate) requireFollowers(draft);
  return { ...rest, nextRoot: change.root, rootMoveMs };
}

/** The next root becomes the only one. Join tokens contain the root's digest, so they are new as well. */
export function finishRoot(draft: Draft, { certificate, joinTokens }: Command & { kind: "finishRoot" }): CommandResult {
  const { nextRoot, ...cluster } = clusterOf(draft);
  if (nextRoot?.certificate !== certificate) return done;
  const { crossSigned, ...rootCa } = nextRoot;
  const left = { certificate: cluster.rootCa.certificate, successor: crossSigned };
  // A root that is in use again is no former one.
  const former = (cluster.formerRoots ?? []).filter((root) => root.certificate !== certificate);
  draft.put("cluster", { ...cluster, rootCa, joinTokens, formerRoots: [...former, left].slice(-formerRootsMax) });
  return done;
}

/** Notes that nodes which are away count as moved, so that clients which wait for all nodes do not wait for these. */
export function expectOnRoot(draft: Draft, { nodes, tls }: Command & { kind: "expectOnRoot" }): CommandResult {
  for (const id of nodes) {
    const node = draft.node(id);
    if (node !== undefined) draft.put("node", onRoot(node, tls));
  }
  return done;
}

/** The node's row with a certificate of this root. */
export function onRoot(node: Node, tls: TlsDescription): Node {
  return node.description === undefined ? node : { ...node, description: { ...node.description, tls } };
}

/** Nodes of a former version would keep their old certificates, and lose the swarm with the old root. */
function requireFollowers(draft: Draft): void {
  const older = [...draft.nodes()].filter(
    ({ status, description }) => status.state !== "down" && description !== undefined && !description.followsRoot,
  );
  if (older.length === 0) return;
  const names = older.slice(0, 5).map((node) => getHostname(node) || node.id);
  const more = older.length > names.length ? ` and ${older.length - names.length} more` : "";
  const reason = `nodes with a former version of Skein cannot move to a new root certificate: ${names.join(", ")}${more}`;
  throw precondition(`${reason}. Upgrade them first, or remove them`);
}
