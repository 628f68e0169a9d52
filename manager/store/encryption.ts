import { assertPresent } from "../../base/assert.ts";
import type { Cluster, SwarmSpec } from "../../model/cluster/cluster.ts";
import {
  type ClusterEncryption,
  type EncryptionPhase,
  encryptionLabels,
  encryptionPhases,
  isMeshEncrypted,
} from "../../model/network/encryption.ts";
import {
  findMissingSupport,
  listDisablingObstacles,
  listEnablingObstacles,
  reachesManagers,
  shouldEncrypt,
} from "../../model/network/encryption-progress.ts";
import type { Node } from "../../model/node/node.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { invalid } from "../../model/shared/error.ts";
import type { Id, NodeId } from "../../model/shared/id.ts";
import type { Draft } from "./draft.ts";

/* Derives the cluster's encryption state, for commands and for the planner. */

interface Minter {
  mint<Kind extends string>(): Id<Kind>;
}
type Progress = Pick<ClusterEncryption, "phase" | "waitingNodes">;

/** Takes the steps towards the requested state that all nodes are ready for. Runs whenever a node has changed. */
export function advanceEncryption(draft: Draft, nodes: readonly Node[], context: Minter): void {
  for (;;) {
    const cluster = draft.cluster();
    if (cluster === undefined) return;
    const phase = getNextPhase(draft, cluster, nodes);
    const waitingNodes = listWaitingNodes(draft, cluster, nodes);
    const { phase: before, waitingNodes: waitedBefore = [] } = cluster.encryption ?? {};
    if (phase === before && waitingNodes.length === waitedBefore.length) return;
    const waiting = waitingNodes.length > 0 && { waitingNodes };
    storeEncryption(draft, phase === undefined ? {} : { phase, ...waiting }, context);
  }
}

function listWaitingNodes(draft: Draft, cluster: Cluster, nodes: readonly Node[]): readonly NodeId[] {
  const { phase, waitingNodes = [] } = cluster.encryption ?? {};
  return waitingNodes.filter((id) => {
    const node = draft.node(id);
    if (node === undefined || !shouldEncrypt(cluster, nodes)) return false;
    // While the nodes switch, those that are still probing would reply to a waiting node in plaintext.
    return phase !== "on" || !reachesManagers(node);
  });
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
  if (phase === "on" || (phase === undefined && isPublished(draft, getEncryptionPort(cluster)))) return phase;
  // A single node has no traffic to interrupt.
  if (nodes.length === 1 && nodes.every((node) => findMissingSupport(node) === undefined)) return "on";
  return listEnablingObstacles(cluster, nodes).length > 0 ? phase : encryptionPhases[index + 1];
}

export function storeEncryption(draft: Draft, { phase, waitingNodes }: Progress, context: Minter): void {
  const cluster = assertPresent(draft.cluster(), "the cluster");
  const before = cluster.encryption;
  const [covers, port, generation] = [
    getCoverage(draft, cluster, phase),
    getEncryptionPort(cluster),
    getKeyRotationCount(cluster.spec),
  ];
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

function getCoverage(draft: Draft, cluster: Cluster, phase: EncryptionPhase | undefined): ClusterEncryption["covers"] {
  if (phase === "switching" || phase === "on" || draft.has("network", "encrypted", "ingress")) return "mesh";
  // A mesh that is already encrypted does not return to plaintext while the networks follow.
  if (isMeshEncrypted(cluster) && encryptsEverything(cluster.spec)) return "mesh";
  return phase === "probing" || draft.has("network", "encrypted", "overlay") ? "networks" : "nothing";
}

export function encryptsEverything({ Labels }: SwarmSpec): boolean {
  const { [encryptionLabels.everything]: value = "false" } = Labels;
  if (value === "true" || value === "false") return value === "true";
  throw invalid(`Labels.${encryptionLabels.everything}: "${value}" must be "true" or "false"`);
}

export function getEncryptionPort({ spec, dataPathPort }: Cluster): number {
  const { [encryptionLabels.port]: value = `${dataPathPort + 1}` } = spec.Labels;
  const port = /^\d{1,5}$/.test(value) ? Number(value) : 0;
  if (port >= 1_024 && port <= 65_535 && port !== dataPathPort) return port;
  const expected = `a port from 1024 to 65535 other than the data path port ${dataPathPort}`;
  throw invalid(`Labels.${encryptionLabels.port}: "${value}" is not ${expected}`);
}

function getKeyRotationCount({ Labels }: SwarmSpec): number {
  const { [encryptionLabels.generation]: value = "0" } = Labels;
  if (/^\d{1,9}$/.test(value)) return Number(value);
  throw invalid(`Labels.${encryptionLabels.generation}: "${value}" is not a whole number of up to nine digits`);
}

export function isPublished(draft: Draft, port: number): boolean {
  return draft.has("service", "port", `udp/${port}`);
}
