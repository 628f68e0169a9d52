import type { Instant } from "../../base/clock.ts";
import type { ConditionKind } from "../../model/node/condition.ts";
import { getHostname } from "../../model/node/description.ts";
import { getFlappingEnd } from "../../model/node/flapping.ts";
import type { Node } from "../../model/node/node.ts";
import { getEncryptionFix } from "../../model/node/reachability.ts";

/** A sign that a node has a condition. */
export interface Evidence {
  readonly kind: ConditionKind;
  readonly node: Node;
  /** Every user can read this text, so it must not quote a task's error or name a service. */
  readonly detail: string;
  readonly isConfirmed: boolean;
}

/** An avoided node may get no task that proves its recovery, so the evidence of a failed start expires. */
const startFailureMs = 300_000;
const maxListedPeers = 3;

/** Returns the current evidence for all conditions except full disks. */
export function collectEvidence(nodes: readonly Node[], now: Instant): readonly Evidence[] {
  const connected = nodes.filter(({ status }) => status.state !== "down");
  const isolated = findIsolatedNodes(connected);
  const isolatedNodes = new Set(isolated.map(({ node }) => node));
  // A node that is down or isolated already explains why its links are silent.
  const linked = connected.filter((node) => !isolatedNodes.has(node));
  // Packet loss and a flapping link also interrupt the node's session.
  const down = nodes.filter(({ status }) => status.state === "down");
  return [
    ...nodes.flatMap((node) => findLocalEvidence(node, now)),
    ...isolated,
    ...attributeLinks(listLinks(linked, "unreachablePeers"), "peer-unreachable", "no overlay traffic passes"),
    ...attributeLinks(listLinks(linked, "lossyPeers", down), "packet-loss", "overlay packets are lost"),
  ];
}

/** Returns the times at which evidence expires without a new report. */
export function listEvidenceExpiries(node: Node): readonly Instant[] {
  return [getFlappingEnd(node), getStartFailureEnd(node)];
}

function getStartFailureEnd({ startFailure }: Node): Instant {
  return startFailure === undefined ? 0 : startFailure.at + startFailureMs;
}

function findLocalEvidence(node: Node, now: Instant): readonly Evidence[] {
  const evidence: Evidence[] = [];
  const add = (kind: ConditionKind, detail: string): number => evidence.push({ kind, node, detail, isConfirmed: true });
  if (getFlappingEnd(node) > now) add("flapping", "the node went down repeatedly within a few minutes");
  // A broken disk takes the engine, and then the node, down. The last report names the cause.
  const { readOnlyDisks = [], hungDisks = [] } = node.description ?? {};
  if (readOnlyDisks.length > 0) add("disk-read-only", `writes fail in ${readOnlyDisks.join(" and ")}`);
  if (hungDisks.length > 0) add("disk-hung", `writes hang in ${hungDisks.join(" and ")}`);
  if (node.status.state === "down") return evidence;
  if (node.description?.runtimeHang) add("runtime-hung", node.description.runtimeHang);
  if (node.isRaftBlocked)
    add("raft-blocked", "this manager receives no Raft entries, and does not count towards quorum");
  else if (node.isLogStalled && hungDisks.length === 0)
    add("disk-hung", "this manager saves no Raft entries, and does not count towards quorum");
  if (getStartFailureEnd(node) > now) add("starts-fail", "containers that start on other nodes fail to start here");
  if (node.description?.isLowOnMemory) add("low-memory", "the host has almost no memory available");
  return evidence;
}

/** A faulty link, as one of its ends reports it. */
interface Link {
  readonly reporter: Node;
  readonly peer: Node;
}

/** The reports of `otherPeers` do not count. */
function listLinks(
  nodes: readonly Node[],
  field: "unreachablePeers" | "lossyPeers",
  otherPeers: readonly Node[] = [],
): readonly Link[] {
  const reporters = nodes.filter(({ description }) => (description?.[field]?.length ?? 0) > 0);
  if (reporters.length === 0) return [];
  const nodesById = new Map<string, Node>([...nodes, ...otherPeers].map((node) => [node.id, node]));
  return reporters.flatMap((reporter) =>
    [...new Set(reporter.description?.[field])].flatMap((id) => {
      const peer = nodesById.get(id);
      return peer === undefined || peer === reporter ? [] : [{ reporter, peer }];
    }),
  );
}

/**
 * Finds the nodes without a data path. Confirmation always takes two nodes: either the node itself and a witness, or a
 * majority of the cluster. At most one side of a partition has a majority, so tasks cannot move back and forth.
 */
function findIsolatedNodes(nodes: readonly Node[]): readonly Evidence[] {
  const reachesNoNode = ({ description }: Node): boolean => description?.meshReach === "none";
  const links = listLinks(nodes, "unreachablePeers").filter(({ reporter }) => !reachesNoNode(reporter));
  const reports = Map.groupBy(links, ({ peer }) => peer);
  return nodes.flatMap((node): readonly Evidence[] => {
    const witnesses = reports.get(node)?.length ?? 0;
    if (!reachesNoNode(node) && witnesses * 2 <= nodes.length) return [];
    const fix = getEncryptionFix(node);
    const detail = `overlay traffic cannot reach the node at ${node.dataPathAddress}${fix === undefined ? "" : `: ${fix}`}`;
    return [{ kind: "no-data-path", node, detail, isConfirmed: witnesses > 0 }];
  });
}

/**
 * Attributes each link to the end that is down or has more faulty links, or else to its reporter. A node with a broken interface
 * reports all its peers, and so gets the condition itself.
 */
function attributeLinks(links: readonly Link[], kind: ConditionKind, symptom: string): readonly Evidence[] {
  const peers = new Map<Node, Set<Node>>();
  const getPeers = (node: Node): Set<Node> => peers.get(node) ?? new Set();
  for (const { reporter, peer } of links) {
    peers.set(reporter, getPeers(reporter).add(peer));
    peers.set(peer, getPeers(peer).add(reporter));
  }
  const linksByNode = Map.groupBy(links, ({ reporter, peer }) =>
    peer.status.state === "down" || getPeers(peer).size > getPeers(reporter).size ? peer : reporter,
  );
  return [...linksByNode].map(([node, ownLinks]) => ({
    kind,
    node,
    detail: `${symptom} between this node and ${formatPeers(getPeers(node))}`,
    isConfirmed: ownLinks.filter(({ reporter }) => reporter !== node).length >= 2,
  }));
}

function formatPeers(peers: ReadonlySet<Node>): string {
  const names = [...peers].map(getHostname).sort().slice(0, maxListedPeers).join(", ");
  return peers.size > maxListedPeers ? `${names} and ${peers.size - maxListedPeers} more` : names;
}
