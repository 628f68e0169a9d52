import { invalid, precondition } from "../../../base/error.ts";
import type { Cluster, SwarmSpec } from "../../../model/cluster/cluster.ts";
import {
  type ClusterEncryption,
  type EncryptionPhase,
  encryptionLabels,
  encryptionPhases,
  getEncryptionProblem,
  isClusterEncrypted,
  isMeshEncrypted,
  requestsEncryption,
} from "../../../model/network/encryption.ts";
import {
  findMissingSupport,
  listDisablingObstacles,
  listEnablingObstacles,
  shouldEncrypt,
  usePublicAddresses,
} from "../../../model/network/encryption-progress.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import type { Node } from "../../../model/node/node.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { Draft } from "../../store/draft.ts";
import { getCluster } from "../check.ts";
import type { Context } from "../context.ts";

type Minter = Pick<Context, "mint">;
type Progress = Pick<ClusterEncryption, "phase" | "waitingNodes">;

/**
 * Updates the cluster's encryption state from its spec and networks. Throws INVALID for a bad setting, and PRECONDITION
 * if a node cannot support encryption.
 */
export function updateEncryption(draft: Draft, context: Minter): void {
  const cluster = getCluster(draft);
  const before = cluster.encryption;
  const previousSetting = draft.before("cluster", cluster.id)?.spec.Labels[encryptionLabels.everything];
  const isRequested = encryptsEverything(cluster.spec) && previousSetting !== "true";
  if (isRequested) for (const node of draft.nodes()) requireSupport(node, findMissingSupport(node));
  store(draft, before ?? {}, context);
  const after = getCluster(draft).encryption;
  if (after === undefined) return;
  if (isRequested || (after.covers !== "nothing" && !isSame(before, after))) rejectPublishedPort(draft, after.port);
  if (before?.covers !== "mesh") for (const node of draft.nodes()) requireEncryption(draft, node);
  advanceEncryption(draft, [...draft.nodes()], context);
}

/** Takes the steps towards the requested state that all nodes are ready for. Runs whenever a node has changed. */
export function advanceEncryption(draft: Draft, nodes: readonly Node[], context: Minter): void {
  for (;;) {
    const cluster = draft.cluster();
    if (cluster === undefined) return;
    const phase = getNextPhase(draft, cluster, nodes);
    if (phase === cluster.encryption?.phase) return;
    store(draft, phase === undefined ? {} : { phase }, context);
  }
}

function getNextPhase(draft: Draft, cluster: Cluster, nodes: readonly Node[]): EncryptionPhase | undefined {
  const phase = cluster.encryption?.phase;
  const index = phase === undefined ? -1 : encryptionPhases.indexOf(phase);
  if (!shouldEncrypt(cluster, nodes)) {
    if (nodes.length === 1) return undefined;
    return phase === undefined || listDisablingObstacles(cluster, nodes).length > 0
      ? phase
      : encryptionPhases[index - 1];
  }
  if (phase === "on" || (phase === undefined && isPublished(draft, getPort(cluster)))) return phase;
  // A single node has no traffic to interrupt.
  if (nodes.length === 1 && nodes.every((node) => findMissingSupport(node) === undefined)) return "on";
  return listEnablingObstacles(cluster, nodes).length > 0 ? phase : encryptionPhases[index + 1];
}

/**
 * Makes sure that a joining node exchanges no plaintext with other nodes over a public address, unless the cluster
 * already does. Throws PRECONDITION if that needs a node to encrypt that cannot.
 */
export function admitNode(
  draft: Draft,
  node: Pick<Node, "id" | "description" | "dataPathAddress">,
  context: Minter,
): void {
  requireEncryption(draft, node);
  const [cluster, others] = [getCluster(draft), [...draft.nodes()]];
  const { waitingNodes = [] } = cluster.encryption ?? {};
  const nodes = [...others, node];
  if (isClusterEncrypted(cluster) || !shouldEncrypt(cluster, nodes) || !usePublicAddresses(nodes)) return;
  if (usePublicAddresses(others.filter(({ id }) => !waitingNodes.includes(id)))) return;
  for (const each of nodes) {
    const problem = findMissingSupport(each);
    if (problem === undefined) continue;
    const name = each.description?.hostname || each.id;
    throw precondition(
      `traffic over public addresses must be encrypted, but node ${name} cannot encrypt: ${problem}. To accept plaintext instead, run \`skein swarm update --encrypt=false\` on a manager`,
    );
  }
  rejectPublishedPort(draft, getPort(cluster));
  store(
    draft,
    others.length === 1 ? { phase: "on" } : { phase: "probing", waitingNodes: [...waitingNodes, node.id] },
    context,
  );
}

function store(draft: Draft, { phase, waitingNodes }: Progress, context: Minter): void {
  const cluster = getCluster(draft);
  const before = cluster.encryption;
  const [covers, port, generation] = [getCoverage(draft, phase), getPort(cluster), getGeneration(cluster.spec)];
  if (before === undefined && covers === "nothing" && !(encryptionLabels.everything in cluster.spec.Labels)) return;
  // Two random IDs together contain more than 256 bits from the system's secure random generator.
  const secret = before?.generation === generation ? before.secret : `${context.mint()}${context.mint()}`;
  const encryption = {
    covers,
    port,
    generation,
    secret,
    ...(phase && { phase }),
    ...(waitingNodes && { waitingNodes }),
  };
  if (!isSame(before, encryption)) draft.put("cluster", { ...cluster, encryption });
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

function getCoverage(draft: Draft, phase: EncryptionPhase | undefined): ClusterEncryption["covers"] {
  const cluster = getCluster(draft);
  if (phase === "switching" || phase === "on" || draft.has("network", "encrypted", "ingress")) return "mesh";
  // A mesh that is already encrypted does not return to plaintext while the networks follow.
  if (isMeshEncrypted(cluster) && encryptsEverything(cluster.spec)) return "mesh";
  return phase === "probing" || draft.has("network", "encrypted", "overlay") ? "networks" : "nothing";
}

function encryptsEverything({ Labels }: SwarmSpec): boolean {
  const { [encryptionLabels.everything]: value = "false" } = Labels;
  if (value === "true" || value === "false") return value === "true";
  throw invalid(`Labels.${encryptionLabels.everything}: "${value}" must be "true" or "false"`);
}

function getPort({ spec, dataPathPort }: Cluster): number {
  const { [encryptionLabels.port]: value = `${dataPathPort + 1}` } = spec.Labels;
  const port = /^\d{1,5}$/.test(value) ? Number(value) : 0;
  if (port >= 1_024 && port <= 65_535 && port !== dataPathPort) return port;
  const expected = `a port from 1024 to 65535 other than the data path port ${dataPathPort}`;
  throw invalid(`Labels.${encryptionLabels.port}: "${value}" is not ${expected}`);
}

function getGeneration({ Labels }: SwarmSpec): number {
  const { [encryptionLabels.generation]: value = "0" } = Labels;
  if (/^\d{1,9}$/.test(value)) return Number(value);
  throw invalid(`Labels.${encryptionLabels.generation}: "${value}" is not a whole number of up to nine digits`);
}

function isPublished(draft: Draft, port: number): boolean {
  return draft.has("service", "port", `udp/${port}`);
}

/** Throws if a service publishes the WireGuard port, because that service would intercept WireGuard's packets. */
function rejectPublishedPort(draft: Draft, port: number): void {
  if (!isPublished(draft, port)) return;
  const hint = "choose another port with `skein swarm update --encryption-port`";
  throw precondition(`encryption needs UDP port ${port}, which a service publishes: ${hint}`);
}
