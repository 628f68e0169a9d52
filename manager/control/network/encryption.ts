import {
  encryptionLabels,
  getEncryptionProblem,
  isClusterEncrypted,
  isMeshEncrypted,
  requestsEncryption,
} from "../../../model/network/encryption.ts";
import { findMissingSupport, shouldEncrypt, usePublicAddresses } from "../../../model/network/encryption-progress.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import type { Node } from "../../../model/node/node.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { invalid, precondition } from "../../../model/shared/error.ts";
import type { Draft } from "../../store/draft.ts";
import {
  advanceEncryption,
  encryptsEverything,
  getEncryptionPort,
  isPublished,
  storeEncryption,
} from "../../store/encryption.ts";
import { getCluster } from "../check.ts";
import type { Context } from "../context.ts";

/**
 * Updates the cluster's encryption state from its spec and networks. Throws INVALID for a bad setting, and PRECONDITION
 * if a node cannot support encryption.
 */
export function updateEncryption(draft: Draft, context: Context): void {
  const cluster = getCluster(draft);
  const before = cluster.encryption;
  const previousSetting = draft.before("cluster", cluster.id)?.spec.Labels[encryptionLabels.everything];
  const isRequested = encryptsEverything(cluster.spec) && previousSetting !== "true";
  if (isRequested) for (const node of draft.nodes()) requireSupport(node, findMissingSupport(node));
  storeEncryption(draft, before ?? {}, context);
  const after = getCluster(draft).encryption;
  if (after === undefined) return;
  if (isRequested || (after.covers !== "nothing" && !isSame(before, after))) rejectPublishedPort(draft, after.port);
  if (before?.covers !== "mesh") for (const node of draft.nodes()) requireEncryption(draft, node);
  advanceEncryption(draft, [...draft.nodes()], context);
}

/**
 * Makes sure that a joining node exchanges no plaintext with other nodes over a public address, unless the cluster
 * already does, and gets no traffic through a WireGuard port that is closed. Throws PRECONDITION if that needs a node to
 * encrypt that cannot.
 */
export function admitNode(
  draft: Draft,
  node: Pick<Node, "id" | "description" | "dataPathAddress">,
  context: Context,
): void {
  requireEncryption(draft, node);
  const [cluster, others] = [getCluster(draft), [...draft.nodes()]];
  const { waitingNodes = [] } = cluster.encryption ?? {};
  const nodes = [...others, node];
  const { phase = "probing" } = cluster.encryption ?? {};
  const active = others.filter(({ id }) => !waitingNodes.includes(id));
  if (others.length === 0 || !shouldEncrypt(cluster, nodes)) return;
  const progress = { phase: others.length === 1 ? "on" : phase, waitingNodes: [...waitingNodes, node.id] } as const;
  if (isClusterEncrypted(cluster)) {
    storeEncryption(draft, { ...progress, phase }, context);
    return;
  }
  if (usePublicAddresses(active) || !usePublicAddresses([...active, node])) return;
  for (const each of nodes) {
    const problem = findMissingSupport(each);
    if (problem === undefined) continue;
    const name = each.description?.hostname || each.id;
    throw precondition(
      `traffic over public addresses must be encrypted, but node ${name} cannot encrypt: ${problem}. To accept plaintext instead, run \`skein swarm update --encrypt=false\` on a manager`,
    );
  }
  rejectPublishedPort(draft, getEncryptionPort(cluster));
  storeEncryption(draft, progress, context);
}

/** Throws PRECONDITION if the node lacks the encryption support that an encrypted routing mesh requires. */
export function requireEncryption(draft: Draft, node: Pick<Node, "id" | "description">): void {
  const cluster = getCluster(draft);
  if (isClusterEncrypted(cluster)) requireSupport(node, findMissingSupport(node));
  else if (isMeshEncrypted(cluster)) requireSupport(node, node.description && getEncryptionProblem(node));
}

function requireSupport(node: Pick<Node, "id" | "description">, problem: string | undefined): void {
  if (problem === undefined) return;
  const name = node.description?.hostname || node.id;
  throw precondition(
    `an encrypted cluster requires encryption support on every node, but node ${name} lacks it: ${problem}`,
  );
}

/**
 * Adds the `encrypted` option to a new network if `--encrypt` covers only the routing mesh so far, which is the case
 * during an upgrade. Throws INVALID if the spec contradicts `--encrypt`.
 */
export function withSwarmEncryption(draft: Draft, spec: NetworkSpec): NetworkSpec {
  const cluster = getCluster(draft);
  const isOverlay = !spec.Ingress && ["", "overlay"].includes(spec.Driver);
  if (!isOverlay || !encryptsEverything(cluster.spec) || requestsEncryption(spec.Options)) return spec;
  if ("encrypted" in spec.Options)
    throw invalid("Options.encrypted: this swarm encrypts all networks: omit the option");
  const needsOption = isMeshEncrypted(cluster) && !isClusterEncrypted(cluster);
  return needsOption ? { ...spec, Options: { ...spec.Options, encrypted: "" } } : spec;
}

/**
 * Returns a warning if the swarm is encrypted but the new network cannot be encrypted. Bridge networks get no
 * warning, because their traffic stays on the node.
 */
export function getMissingEncryptionWarnings(draft: Draft, { Driver, Name }: NetworkSpec): readonly string[] {
  if (Driver === "bridge" || !shouldEncrypt(getCluster(draft), [...draft.nodes()])) return [];
  return [`only overlay networks are encrypted: traffic on the ${Driver} network ${Name} is unencrypted`];
}

/** Throws if a service publishes the WireGuard port, because that service would intercept WireGuard's packets. */
function rejectPublishedPort(draft: Draft, port: number): void {
  if (!isPublished(draft, port)) return;
  const hint = "choose another port with `skein swarm update --encryption-port`";
  throw precondition(`encryption needs UDP port ${port}, which a service publishes: ${hint}`);
}
