import { isPrivateAddress } from "../../base/ip/private.ts";
import { isInRange, parseIpRange } from "../../base/ip/range.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { View } from "../cluster/view.ts";
import { getHostname } from "../node/description.ts";
import type { Node } from "../node/node.ts";
import { hasOlderVersion } from "../node/version.ts";
import {
  awaitsEncryption,
  type EncryptionStatus,
  encryptionLabels,
  getEncryptionProblem,
  isClusterEncrypted,
} from "./encryption.ts";

const localRanges = ["127.0.0.0/8", "169.254.0.0/16", "::1/128", "fe80::/10"].flatMap(
  (text) => parseIpRange(text) ?? [],
);

function isPublic({ dataPathAddress }: Pick<Node, "dataPathAddress">): boolean {
  if (dataPathAddress === "" || isPrivateAddress(dataPathAddress)) return false;
  return !localRanges.some((range) => isInRange(dataPathAddress, range));
}

/** Returns whether traffic between these nodes crosses a public network. */
export function usePublicAddresses(nodes: readonly Pick<Node, "dataPathAddress">[]): boolean {
  return nodes.length > 1 && nodes.some(isPublic);
}

/** Only an explicit setting turns encryption off, so the removal of the last public node changes nothing. */
export function shouldEncrypt(cluster: Cluster, nodes: readonly Pick<Node, "dataPathAddress">[]): boolean {
  const setting = cluster.spec.Labels[encryptionLabels.everything];
  return setting === undefined ? isClusterEncrypted(cluster) || usePublicAddresses(nodes) : setting === "true";
}

/** Returns why the node cannot be part of an encrypted cluster. A node without a description is assumed to be able. */
export function findMissingSupport(node: Pick<Node, "description">): string | undefined {
  if (hasOlderVersion(node.description)) return "it runs an older version of Skein; run `skein machine upgrade`";
  return node.description && getEncryptionProblem(node);
}

/**
 * Lists what keeps the cluster from its next phase towards encryption. A node that is down counts too, because its
 * containers may still be running, and would be cut off.
 */
export function listEnablingObstacles(cluster: Cluster, nodes: readonly Node[]): readonly string[] {
  const { phase, port } = cluster.encryption ?? {};
  return nodes.flatMap((node) => {
    const name = getName(node);
    const problem = findMissingSupport(node);
    if (problem !== undefined) return `node ${name} cannot encrypt: ${problem}`;
    if (phase === undefined) return [];
    const { phase: applied, unreachedPeers = [] } = node.description?.encryption ?? {};
    if (applied === phase && unreachedPeers.length === 0) return [];
    if (node.status.state === "down") return `node ${name} is down: start it, or run \`skein node rm ${name}\``;
    if (applied !== phase) return `node ${name} has not applied the change yet`;
    const peers = nodes.filter(({ id, status }) => unreachedPeers.includes(id) && status.state !== "down");
    const names = peers.length === 0 ? "all nodes" : peers.map(getName).join(", ");
    return `node ${name} does not reach ${names} through WireGuard: open ${port}/udp between the nodes`;
  });
}

/** Turning encryption off is the fix for a broken node, so only the nodes that work are awaited. */
export function listDisablingObstacles({ encryption }: Cluster, nodes: readonly Node[]): readonly string[] {
  return nodes
    .filter((node) => node.status.state === "ready" && findMissingSupport(node) === undefined)
    .filter(({ description }) => encryption?.phase !== "on" && description?.encryption?.phase !== encryption?.phase)
    .map((node) => `node ${getName(node)} has not applied the change yet`);
}

/** Whether a manager responds to the node's probes, which use WireGuard in an encrypted cluster. */
export function reachesManagers({ description }: Node): boolean {
  return description !== undefined && (description.meshReach ?? "managers") === "managers";
}

/** Lists why a new node gets no traffic yet. */
export function listAdmissionObstacles(view: View, node: Node): readonly string[] {
  const cluster = view.cluster();
  if (!awaitsEncryption(cluster, node.id)) return [];
  if (cluster?.encryption?.phase !== "on") return getEncryptionStatus(view).WaitingFor;
  const [name, { port }] = [getName(node), cluster.encryption];
  if (node.status.state !== "ready") return [`node ${name} is not ready: check the log of skeind on that node`];
  return [`node ${name} does not reach the managers through WireGuard: open ${port}/udp between the nodes`];
}

function getName(node: Node): string {
  return getHostname(node) || node.id;
}

export function getEncryptionStatus(view: View): EncryptionStatus {
  const [cluster, nodes] = [view.cluster(), [...view.nodes()]];
  if (cluster === undefined) return { State: "off", WaitingFor: [] };
  const phase = cluster.encryption?.phase;
  if (!shouldEncrypt(cluster, nodes)) {
    if (phase === undefined) return { State: "off", WaitingFor: [] };
    return { State: "disabling", WaitingFor: listDisablingObstacles(cluster, nodes) };
  }
  if (phase === "on") return { State: "on", WaitingFor: nodes.flatMap((node) => listAdmissionObstacles(view, node)) };
  const obstacles = listEnablingObstacles(cluster, nodes);
  // The managers do not start while a service publishes the port, and only that leaves a cluster without a phase.
  const isPortTaken = phase === undefined && obstacles.length === 0;
  const portObstacle = "a service publishes WireGuard's UDP port: run `skein swarm update --encryption-port PORT`";
  return { State: "enabling", WaitingFor: isPortTaken ? [portObstacle] : obstacles };
}
