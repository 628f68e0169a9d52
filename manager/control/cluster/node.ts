import { type Instant, nanosPerMs } from "../../../base/clock.ts";
import { getFamily } from "../../../base/ip/address.ts";
import { getDeletionTime } from "../../../model/cluster/clock-jump.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import type { Command, CommandResult, JoinCommand } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { isDownOrLocked, type Node } from "../../../model/node/node.ts";
import { isVoter } from "../../../model/node/voter.ts";
import { precondition } from "../../../model/shared/error.ts";
import { overlaps, parseSubnet } from "../../../model/shared/ipv4.ts";
import { limits } from "../../../model/shared/limit.ts";
import { compareStates, markOrphaned } from "../../../model/task/task.ts";
import {
  allocateNodeIndex,
  findConflictingBlocks,
  getBlocksInUse,
  getMeshBlock,
} from "../../../overlay-net/ipam/node-index.ts";
import type { Draft } from "../../store/draft.ts";
import { EntrySize } from "../../store/entry-size.ts";
import { done, getCluster, listHostNetworks, listSubnets, requireCurrentVersion, requireRow } from "../check.ts";
import { type Context, keepsQuorum } from "../context.ts";
import { admitNode, requireEncryption } from "../network/encryption.ts";
import { withTlsInfo } from "./ca-rotation.ts";
import { withNewJoinTokens } from "./join-token.ts";

/**
 * Creates the stored node when a joining node gets its certificate. Updates the stored node instead if the node repeats
 * its request.
 */
export function joinNode(draft: Draft, command: JoinCommand, context: Context): CommandResult {
  const { nodeId, role, availability, dataPathAddress, description, labels = {}, issued } = command;
  const existing = draft.node(nodeId);
  const descriptionField = description === undefined ? {} : { description };
  const certificateField = issued === undefined ? {} : { certificate: issued.record };
  if (existing !== undefined) {
    draft.put("node", { ...existing, ...descriptionField, ...certificateField, dataPathAddress });
    return { ...done, id: nodeId };
  }
  rejectOtherIpFamily(draft, dataPathAddress);
  rejectMeshOverlap(draft, description?.networks ?? []);
  admitNode(draft, { id: nodeId, dataPathAddress, ...descriptionField }, context);
  const nodeIndex = allocateFreeNodeIndex(draft);
  draft.put("node", {
    id: nodeId,
    meta: newMeta(context.now),
    spec: { Labels: labels, Role: role, Availability: availability },
    role,
    ...descriptionField,
    ...certificateField,
    status: { state: "unknown", message: "", address: "" },
    slice: nodeIndex,
    dataPathAddress,
  });
  return { ...done, id: nodeId };
}

export function updateNode(draft: Draft, command: Command & { kind: "updateNode" }, context: Context): CommandResult {
  const node = requireRow(draft, "node", command.id);
  requireCurrentVersion(draft, "node", node, command.version);
  if (node.spec.Role === "manager" && command.spec.Role === "worker") validateDemotion(draft, node, context);
  if (node.spec.Role === "worker" && command.spec.Role === "manager") requireEncryption(draft, node);
  // A change of availability discards past failures, so that a repaired node can be used again at once.
  const { recentDowns: _downs, startFailure: _failure, ...withoutFailures } = node;
  const kept = command.spec.Availability === node.spec.Availability ? node : withoutFailures;
  draft.put("node", { ...kept, spec: command.spec });
  return done;
}

/** Removes a node from the cluster. Its tasks become orphaned, and its certificate is rejected from now on. */
export function removeNode(draft: Draft, command: Command & { kind: "removeNode" }, context: Context): CommandResult {
  const node = requireRow(draft, "node", command.id);
  if (node.spec.Role === "manager" || node.manager !== undefined) {
    const rule =
      "is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal";
    throw precondition(`node ${node.id} ${rule}`);
  }
  if (!command.force && !isDownOrLocked(node)) {
    throw precondition(`node ${node.id} is not down and can't be removed`);
  }
  for (const { isAbandoned, ...task } of draft.tasksOfNode(node.id)) if (isAbandoned) draft.put("task", task);
  orphanTasks(draft, node, context.now);
  const cluster = getCluster(draft);
  const until = getLatestCertificateExpiry(cluster, context.now) + blocklistGraceMs;
  const current = cluster.removedNodes.filter((removed) => getDeletionTime(cluster, removed.until) > context.now);
  draft.put("cluster", { ...withNewJoinTokens(cluster, context), removedNodes: [...current, { id: node.id, until }] });
  draft.drop("node", node.id);
  return done;
}

/** Records that a node has joined or left the Raft cluster. */
export function setManager(draft: Draft, command: Command & { kind: "setManager" }): CommandResult {
  const { manager: _, ...node } = requireRow(draft, "node", command.nodeId);
  draft.put("node", command.manager === undefined ? node : { ...node, manager: command.manager });
  return done;
}

/** Recovers from loss of quorum. One manager continues with a new Raft ID, and the failed managers become workers. */
export function takeOver(draft: Draft, { nodeId, manager, lost }: Command & { kind: "takeOver" }): CommandResult {
  for (const id of lost) {
    const { manager: _, ...node } = requireRow(draft, "node", id);
    draft.put("node", { ...node, spec: { ...node.spec, Role: "worker" } });
  }
  return setManager(draft, { kind: "setManager", nodeId, manager });
}

/** Records that a node has received a certificate for this role. */
export function setRole(draft: Draft, command: Command & { kind: "setRole" }): CommandResult {
  const node = requireRow(draft, "node", command.nodeId);
  const { role, issued } = command;
  if (issued !== undefined) draft.put("node", { ...withTlsInfo(node, issued.tls), role, certificate: issued.record });
  else if (node.role !== role) draft.put("node", { ...node, role });
  return done;
}

/**
 * Rejects a node whose host network overlaps the routing mesh, because the mesh routes would cut the host off from that
 * network.
 */
function rejectMeshOverlap(draft: Draft, networks: readonly string[]): void {
  const blocks = getBlocksInUse(getCluster(draft).meshPool, (block) => draft.has("node", "block", `${block}`));
  for (const network of networks) {
    const block = blocks.find((block) => overlaps(parseSubnet(block), parseSubnet(network)));
    if (block === undefined) continue;
    const hint = "initialize the swarm on this host instead, so that Skein chooses a range that does not overlap";
    throw precondition(`this host's network ${network} overlaps with the swarm's routing mesh range ${block}: ${hint}`);
  }
}

/**
 * All VXLAN endpoints must use the same address family. The required family is taken from a manager's address. A
 * worker's address is not used for this, because a worker could report any address.
 */
function rejectOtherIpFamily(draft: Draft, address: string): void {
  if (address === "") return;
  for (const { role, dataPathAddress } of draft.nodes()) {
    if (role !== "manager" || dataPathAddress === "") continue;
    const family = getFamily(dataPathAddress);
    if (family === getFamily(address)) return;
    const hint = `join with an IPv${family} address as --advertise-addr`;
    throw precondition(`cannot use ${address}, because the nodes of this swarm communicate over IPv${family}: ${hint}`);
  }
}

/**
 * Allocates a node index, which determines the node's mesh subnet. If that subnet lies outside the initial mesh pool,
 * it must not overlap any swarm network or host network.
 */
function allocateFreeNodeIndex(draft: Draft): number {
  let conflictingBlocks: ReadonlySet<number> | undefined;
  const isConflictingBlock = (block: number): boolean => {
    // Skip the overlap check if other nodes already use this address block. The block was free when those nodes joined,
    // and networks created since then cannot overlap it.
    if (block === 0 || draft.has("node", "block", `${block}`)) return false;
    conflictingBlocks ??= findConflictingBlocks(getCluster(draft).meshPool, [
      ...listSubnets(draft),
      ...listHostNetworks(draft),
    ]);
    return conflictingBlocks.has(block);
  };
  return allocateNodeIndex(
    (nodeIndex) => draft.has("node", "slice", `${nodeIndex}`) || isConflictingBlock(getMeshBlock(nodeIndex)),
  );
}

/** Returns the latest time at which any currently issued node certificate can expire. */
export function getLatestCertificateExpiry({ spec, olderCertificatesUntil = 0 }: Cluster, now: Instant): Instant {
  return Math.max(olderCertificatesUntil, now + spec.CAConfig.NodeCertExpiry / nanosPerMs);
}

/** Removed nodes stay blocked for this long after their certificate expires, to allow for clock skew. */
const blocklistGraceMs = 7 * 24 * 3_600_000;

function validateDemotion(draft: Draft, node: Node, { voters }: Context): void {
  const nodes = [...draft.nodes()];
  const managers = nodes.filter(({ spec }) => spec.Role === "manager").length;
  if (managers <= 1) throw precondition("attempting to demote the last manager of the swarm");
  // Skip the quorum check if the node has no vote, for example because it has already left Raft.
  if (!isVoter(node)) return;
  // Also count recently demoted nodes as leaving. They may still be Raft voters, but will soon lose their vote.
  const leavingNodes = nodes.filter(({ id, spec }) => id === node.id || spec.Role === "worker");
  const stalledIds = new Set(nodes.filter(({ isLogStalled }) => isLogStalled).map(({ manager }) => manager?.raftId));
  const workingVoters = voters.map(({ id, reachable }) => ({ id, reachable: reachable && !stalledIds.has(id) }));
  // The remaining manager of a pair receives its vote before the voter leaves.
  const successors = nodes.flatMap((other) => {
    if (other.manager?.isNonVoter !== true || other.spec.Role !== "manager") return [];
    const reachable = other.status.state === "ready" && !other.isLogStalled && other.fullLogDirectory === undefined;
    return [{ id: other.manager.raftId, reachable }];
  });
  if (
    !keepsQuorum(
      [...workingVoters, ...successors],
      new Set(leavingNodes.flatMap(({ manager }) => manager?.raftId ?? [])),
    )
  ) {
    throw precondition("can't remove member from the raft: this would result in a loss of quorum");
  }
}

/**
 * Marks the node's tasks as orphaned, up to the size limit of one Raft entry. The planner handles the remaining tasks
 * (`reapService`).
 */
function orphanTasks(draft: Draft, node: Node, now: Instant): void {
  const size = new EntrySize();
  for (const task of draft.tasksOfNode(node.id)) {
    if (compareStates(task.status.state, "complete") >= 0) continue;
    if (size.bytes >= limits.entryBytesMax) return;
    size.addTask(task);
    draft.put("task", markOrphaned(task, now));
  }
}
