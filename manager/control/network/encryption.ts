import { invalid, precondition } from "../../../base/error.ts";
import type { Cluster, SwarmSpec } from "../../../model/cluster/cluster.ts";
import {
  type ClusterEncryption,
  encryptionLabels,
  getEncryptionProblem,
  isMeshEncrypted,
  requestsEncryption,
} from "../../../model/network/encryption.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import type { Node } from "../../../model/node/node.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { Draft } from "../../store/draft.ts";
import { getCluster } from "../check.ts";
import type { Context } from "../context.ts";

/**
 * Updates the cluster's encryption state from its spec and networks. Throws INVALID for a bad setting, and PRECONDITION
 * if a node cannot support encryption.
 */
export function updateEncryption(draft: Draft, context: Context): void {
  const cluster = getCluster(draft);
  const before = cluster.encryption;
  const [covers, port, generation] = [getCoverage(draft), getPort(cluster), getGeneration(cluster.spec)];
  if (before === undefined && covers === "nothing" && !(encryptionLabels.everything in cluster.spec.Labels)) return;
  // Two random IDs together contain more than 256 bits from the system's secure random generator.
  const secret = before?.generation === generation ? before.secret : `${context.mint()}${context.mint()}`;
  const encryption = { covers, port, generation, secret };
  if (isSame(before, encryption)) return;
  draft.put("cluster", { ...cluster, encryption });
  if (covers === "nothing") return;
  rejectPublishedPort(draft, port);
  if (before?.covers !== "mesh") for (const node of draft.nodes()) requireEncryption(draft, node);
}

/**
 * Throws PRECONDITION if the node lacks the encryption support that an encrypted routing mesh requires. A node that has
 * not reported its description yet is assumed to support encryption.
 */
export function requireEncryption(draft: Draft, node: Pick<Node, "id" | "description">): void {
  const problem = getEncryptionProblem(node);
  if (!isMeshEncrypted(getCluster(draft)) || node.description === undefined || problem === undefined) return;
  const name = node.description.hostname || node.id;
  throw precondition(
    `an encrypted routing mesh requires encryption support on every node, but node ${name} lacks it: ${problem}`,
  );
}

/**
 * Applies swarm-wide encryption to a new network's spec. Throws INVALID if all new networks must be encrypted and the
 * spec disables encryption.
 */
export function withSwarmEncryption(draft: Draft, spec: NetworkSpec): NetworkSpec {
  const isOverlay = !spec.Ingress && ["", "overlay"].includes(spec.Driver);
  if (!isOverlay || !encryptsEverything(getCluster(draft).spec) || requestsEncryption(spec.Options)) return spec;
  if (!("encrypted" in spec.Options)) return { ...spec, Options: { ...spec.Options, encrypted: "" } };
  throw invalid("Options.encrypted: this swarm encrypts all new networks: omit the option");
}

/**
 * Returns a warning if the swarm uses `--encrypt` but the new network cannot be encrypted. Bridge networks get no
 * warning, because their traffic stays on the node.
 */
export function getMissingEncryptionWarnings(draft: Draft, { Driver, Name }: NetworkSpec): readonly string[] {
  if (Driver === "bridge" || !encryptsEverything(getCluster(draft).spec)) return [];
  return [`only overlay networks are encrypted: traffic on the ${Driver} network ${Name} is unencrypted`];
}

function getCoverage(draft: Draft): ClusterEncryption["covers"] {
  if (encryptsEverything(getCluster(draft).spec)) return "mesh";
  if (draft.has("network", "encrypted", "ingress")) return "mesh";
  return draft.has("network", "encrypted", "overlay") ? "networks" : "nothing";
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

/** Throws if a service publishes the WireGuard port, because that service would intercept WireGuard's packets. */
function rejectPublishedPort(draft: Draft, port: number): void {
  if (!draft.has("service", "port", `udp/${port}`)) return;
  const hint = "choose another port with `skein swarm update --encryption-port`";
  throw precondition(`encryption needs UDP port ${port}, which a service publishes: ${hint}`);
}
