import { invalid } from "../../base/error.ts";
import type { Cluster, SwarmSpec } from "../../model/cluster/cluster.ts";
import {
  type ClusterEncryption,
  encryptionLabels,
  getEncryption,
  getEncryptionProblem,
  isEncrypted,
  isMeshEncrypted,
  requestsEncryption,
} from "../../model/network/encryption.ts";
import type { NetworkSpec } from "../../model/network/network.ts";
import type { Node, Role } from "../../model/node/node.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import type { Draft } from "../store/draft.ts";
import { clusterOf, precondition } from "./check.ts";
import type { Context } from "./context.ts";

/**
 * Writes into the cluster's row what its spec and its networks now ask to be encrypted. Throws INVALID for a wrong setting, and
 * PRECONDITION if a node stands in the way.
 */
export function updateEncryption(draft: Draft, context: Context): void {
  const cluster = clusterOf(draft);
  const before = cluster.encryption;
  const [covers, port, generation] = [coverageOf(draft), portOf(cluster), generationOf(cluster.spec)];
  if (before === undefined && covers === "nothing" && !(encryptionLabels.everything in cluster.spec.Labels)) return;
  // Two ids are more than 256 bits from the system's secure generator.
  const secret = before?.generation === generation ? before.secret : `${context.mint()}${context.mint()}`;
  const encryption = { covers, port, generation, secret };
  if (isSame(before, encryption)) return;
  draft.put("cluster", { ...cluster, encryption });
  if (covers === "nothing") return;
  refusePublished(draft, port);
  if (before?.covers === covers || before?.covers === "mesh") return;
  for (const node of draft.nodes()) requireEncryption(draft, node, node.manager ? "manager" : node.spec.Role);
}

/** Throws PRECONDITION if what is encrypted rules out this node in that role. A node that was never described counts as able. */
export function requireEncryption(draft: Draft, node: Pick<Node, "id" | "description">, role: Role): void {
  const cluster = clusterOf(draft);
  const problem = getEncryptionProblem(node);
  if (getEncryption(cluster) === undefined || node.description === undefined || problem === undefined) return;
  const name = node.description.hostname || node.id;
  if (isMeshEncrypted(cluster)) {
    throw precondition(`an encrypted mesh needs every node to encrypt, and node ${name} cannot: ${problem}`);
  }
  if (role === "manager" && node.description.encryption === undefined) {
    throw precondition(`encrypted networks need every manager to hand out keys, and node ${name} cannot: ${problem}`);
  }
}

/** Keeps the settings that an update leaves out. Some clients send no labels at all, which must not end encryption. */
export function withEncryptionLabels(spec: SwarmSpec, before: SwarmSpec): SwarmSpec {
  const names: readonly string[] = Object.values(encryptionLabels);
  const kept = Object.entries(before.Labels).filter(([name]) => names.includes(name));
  return { ...spec, Labels: { ...Object.fromEntries(kept), ...spec.Labels } };
}

/** The spec of a new network in this swarm. Throws INVALID if it asks for clear text where all new networks are encrypted. */
export function withSwarmEncryption(draft: Draft, spec: NetworkSpec): NetworkSpec {
  const isOverlay = !spec.Ingress && ["", "overlay"].includes(spec.Driver);
  if (!isOverlay || !encryptsEverything(clusterOf(draft).spec) || requestsEncryption(spec.Options)) return spec;
  if (!("encrypted" in spec.Options)) return { ...spec, Options: { ...spec.Options, encrypted: "" } };
  throw invalid("Options.encrypted: this swarm encrypts all new networks: leave the option out");
}

/** The warning for a new network that a swarm with `--encrypt` cannot encrypt. A bridge needs none, because it stays on its node. */
export function clearTextWarnings(draft: Draft, { Driver, Name }: NetworkSpec): readonly string[] {
  if (Driver === "bridge" || !encryptsEverything(clusterOf(draft).spec)) return [];
  return [`only overlays are encrypted: the ${Driver} network ${Name} carries its packets in clear`];
}

function coverageOf(draft: Draft): ClusterEncryption["covers"] {
  if (encryptsEverything(clusterOf(draft).spec)) return "mesh";
  const networks = [...draft.networks()].filter((network) => isEncrypted(network) && network.removedAt === undefined);
  if (networks.some(({ kind }) => kind === "ingress")) return "mesh";
  return networks.length > 0 ? "networks" : "nothing";
}

function encryptsEverything({ Labels }: SwarmSpec): boolean {
  const { [encryptionLabels.everything]: value = "false" } = Labels;
  if (value === "true" || value === "false") return value === "true";
  throw invalid(`Labels.${encryptionLabels.everything}: "${value}" is neither true nor false`);
}

function portOf({ spec, dataPathPort }: Cluster): number {
  const { [encryptionLabels.port]: value = `${dataPathPort + 1}` } = spec.Labels;
  const port = /^\d{1,5}$/.test(value) ? Number(value) : 0;
  if (port >= 1_024 && port <= 65_535 && port !== dataPathPort) return port;
  const wanted = `a port from 1024 to 65535 other than the data path's, ${dataPathPort}`;
  throw invalid(`Labels.${encryptionLabels.port}: "${value}" is not ${wanted}`);
}

function generationOf({ Labels }: SwarmSpec): number {
  const { [encryptionLabels.generation]: value = "0" } = Labels;
  if (/^\d{1,9}$/.test(value)) return Number(value);
  throw invalid(`Labels.${encryptionLabels.generation}: "${value}" is not a whole number of up to nine digits`);
}

/** A published port would take WireGuard's packets. */
function refusePublished(draft: Draft, port: number): void {
  if (!draft.has("service", "port", `udp/${port}`)) return;
  const remedy = "choose another one with skein swarm update --encryption-port";
  throw precondition(`encryption needs UDP port ${port}, which a service publishes: ${remedy}`);
}
