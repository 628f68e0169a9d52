import type * as grpc from "@grpc/grpc-js";
import { getErrorMessage } from "../../../base/error.ts";
import { isIpAddress } from "../../../base/ip/address.ts";
import { listAdmissionObstacles } from "../../../model/network/encryption-progress.ts";
import { getHostname } from "../../../model/node/description.ts";
import { hasOlderVersion } from "../../../model/node/version.ts";
import { isVoter } from "../../../model/node/voter.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { NotLeaderError } from "../../../proto/grpc-error.ts";
import { managers } from "../../../proto/rpc.ts";
import type { RaftNode } from "../../../raft/io/types.ts";
import { requireIdentity } from "../../authz/node-rpc.ts";
import type { Leader } from "../leader/leader.ts";
import { callOnce, InProgressError } from "../rpc/calls.ts";
import { toManagerRecord } from "./reconcile.ts";
import { getNextVoteAction, joinsAsLearner, type VoteState } from "./votes.ts";

export interface MemberChangePort {
  /** Throws NotLeaderError. */
  readonly leader: () => Leader;
  readonly raft: () => RaftNode;
  readonly self: NodeId;
  readonly credentials: () => grpc.ChannelCredentials;
}

type AuthenticatedCall = Pick<grpc.ServerUnaryCall<unknown, unknown>, "getAuthContext">;
const dialBackTimeoutMs = 5_000;
/** How long a single call waits for a new manager to catch up. This is much shorter than the caller's timeout. */
const catchUpTimeoutMs = 5_000;
/** A busy host can miss heartbeats while it receives a large snapshot, so one missed check must not end its join. */
const reachabilityChecks = 3;

/**
 * Adds a node with a manager certificate to the Raft cluster, after verifying that the leader can reach its address.
 */
export async function addManager(
  port: MemberChangePort,
  request: skein.v1.JoinManagerRequest.$Properties,
  call: AuthenticatedCall,
  signal: AbortSignal,
): Promise<skein.v1.JoinManagerResponse.$Properties> {
  const { nodeId } = requireIdentity(call);
  const address = request.address ?? "";
  const raftId = parseRaftId(request.raftId);
  if (!isAddressWithPort(address)) {
    throw new SkeinError("BAD_REQUEST", {
      reason: `invalid manager address: expected an IP address and port, such as 192.0.2.7:2377`,
    });
  }
  const leader = port.leader();
  const row = leader.view().node(nodeId);
  if (row?.spec.Role !== "manager") {
    throw new SkeinError("PRECONDITION", { reason: `node ${nodeId} does not have the manager role` });
  }
  requireRaftIdAvailable(leader, { nodeId, raftId });
  const raft = port.raft();
  // A new leader's member list may be stale until it has applied all earlier entries.
  if (request.returns) await raft.readIndex({ signal });
  const member = raft.status().members.find(({ id }) => id === raftId);
  // Do not re-add a member that was removed. The member could apply the log entry for its own removal at any moment and
  // shut down, possibly after the quorum has come to depend on its vote.
  if (request.returns && member === undefined) return { removed: true };
  const isRegistered = row.manager?.raftId === raftId && row.manager.address === address;
  // Every manager sends this request at startup, including the leader.
  if (nodeId === port.self || (isRegistered && member?.address === address)) return {};
  if (member === undefined && hasOlderVersion(row.description)) {
    const reason = `${getHostname(row)} runs an older version of Skein, which cannot read the cluster state: upgrade it before it becomes a manager`;
    throw new SkeinError("PRECONDITION", { reason });
  }
  // Skip the connectivity check for a learner. An earlier call has already verified the learner's address, and the
  // state transfer may now be saturating the learner's network link.
  if (!(member?.learner === true && member.address === address))
    await verifyAdvertisedAddress(port, { nodeId, address }, signal);
  leader.joiningRaftIds.add(raftId);
  try {
    const before = row.manager;
    // The manager has a new Raft ID because it lost its disk. Remove the Raft member with the old ID, because that
    // member will never respond again.
    if (before !== undefined && before.raftId !== raftId) await raft.removeMember(before.raftId, { signal });
    if (member !== undefined && member.address !== address)
      await raft.updateMember({ id: raftId, address }, { signal });
    const state = getVoteState(port);
    // A member that only changes its address keeps its vote, or its lack of one.
    const learner = member !== undefined && before?.raftId === raftId ? member.learner : joinsAsLearner(row, state);
    const added = { id: raftId, address, learner };
    await addMember(raft, added, signal);
    await leader.submit({ kind: "setManager", nodeId, manager: toManagerRecord(added) }, signal);
    return {};
  } finally {
    leader.joiningRaftIds.delete(raftId);
  }
}

/** Lists why the node's join is incomplete. Throws NOT_FOUND if the node was removed. */
export function listJoinObstacles(port: MemberChangePort, nodeId: NodeId): readonly string[] {
  const view = port.leader().view();
  const node = view.node(nodeId);
  if (node === undefined) throw new SkeinError("NOT_FOUND", { kind: "node", name: nodeId });
  const obstacles = listAdmissionObstacles(view, node);
  if (obstacles.length > 0 || node.manager === undefined) return obstacles;
  const state = getVoteState(port);
  const member = state.members.find(({ id }) => id === node.manager?.raftId);
  const isChanging = getNextVoteAction(state)?.kind === "changeVotes" || member?.learner === isVoter(node);
  return isChanging ? ["the leader has not updated the votes yet: check the managers with `skein node ls`"] : [];
}

function getVoteState(port: MemberChangePort): VoteState {
  const view = port.leader().view();
  const waitingNodes = view.cluster()?.encryption?.waitingNodes;
  return { self: port.self, nodes: [...view.nodes()], members: port.raft().status().members, waitingNodes };
}

/**
 * Adds a voter or a learner. Throws InProgressError if the member is reachable but has not caught up yet. Catching up can
 * take minutes if the state is large and the link is slow. The member remains a learner during that time, and the state
 * transfer continues between calls.
 */
export async function addMember(
  raft: RaftNode,
  { learner = false, ...member }: { readonly id: number; readonly address: string; readonly learner?: boolean },
  signal: AbortSignal,
): Promise<void> {
  for (let check = 1; check <= reachabilityChecks; check += 1) {
    const timeout = AbortSignal.timeout(catchUpTimeoutMs);
    try {
      const options = { signal: AbortSignal.any([signal, timeout]) };
      if (learner) await raft.changeMembers([{ kind: "add-learner", ...member }], options);
      else await raft.addMember(member, options);
      return;
    } catch (error) {
      if (error !== timeout.reason) throw error;
    }
    const isReachable = raft.status().members.some(({ id, reachable }) => id === member.id && reachable === true);
    if (isReachable) throw new InProgressError(`the manager at ${member.address} is still receiving the cluster state`);
  }
  const reason = `failed to add the manager at ${member.address}: it does not respond to Raft messages`;
  throw new SkeinError("UNAVAILABLE", { reason });
}

/** Removes a manager from Raft, even if it has not finished joining. The node remains in the swarm as a worker. */
export async function removeManager(
  port: MemberChangePort,
  request: skein.v1.LeaveManagerRequest.$Properties,
  call: AuthenticatedCall,
  signal: AbortSignal,
): Promise<void> {
  const { nodeId } = requireIdentity(call);
  const leader = port.leader();
  const registeredRaftId = leader.view().node(nodeId)?.manager?.raftId;
  const raft = port.raft();
  if (nodeId === port.self) {
    // Transfer leadership, so that the next leader removes this manager. A leader that removed itself would leave the
    // swarm leaderless for a while.
    await raft.transferLeadership(undefined, { signal });
    throw new NotLeaderError(raft.status().leaderAddress);
  }
  const raftId = parseRaftId(request.raftId);
  requireRaftIdAvailable(leader, { nodeId, raftId });
  for (const id of new Set([registeredRaftId ?? raftId, raftId])) await raft.removeMember(id, { signal });
  if (registeredRaftId !== undefined) await leader.submit({ kind: "setManager", nodeId }, signal);
}

/** Throws SkeinError BAD_REQUEST if the value is not a valid Raft ID. */
function parseRaftId(value: number | null | undefined): number {
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
  throw new SkeinError("BAD_REQUEST", { reason: "invalid Raft ID: must be a non-negative integer" });
}

/** Accepts only IP addresses. Resolving a hostname would send a DNS query to a server chosen by the caller. */
function isAddressWithPort(text: string): boolean {
  const at = text.lastIndexOf(":");
  const port = text.slice(at + 1);
  const isValidPort = /^\d{1,5}$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535;
  return isValidPort && isIpAddress(text.slice(0, at).replace(/^\[(.*)\]$/, "$1"));
}

/** Throws SkeinError if the Raft id belongs to another node. */
function requireRaftIdAvailable(
  leader: Leader,
  { nodeId, raftId }: { readonly nodeId: NodeId; readonly raftId: number },
): void {
  const isTaken = [...leader.view().nodes()].some((node) => node.id !== nodeId && node.manager?.raftId === raftId);
  if (isTaken) throw new SkeinError("PRECONDITION", { reason: `Raft ID ${raftId} belongs to another node` });
}

/**
 * Verifies that the advertised address reaches the calling node. This check runs before the quorum starts to depend on
 * that node.
 */
async function verifyAdvertisedAddress(
  port: MemberChangePort,
  { nodeId, address }: { readonly nodeId: NodeId; readonly address: string },
  signal: AbortSignal,
): Promise<void> {
  const settings = { address, credentials: port.credentials(), signal, timeoutMs: dialBackTimeoutMs };
  const found = await callOnce(managers.ping, {}, settings).catch((error: unknown) => {
    const reason = `could not connect to prospective new cluster member using its advertised address ${address}`;
    throw new SkeinError("PRECONDITION", { reason: `${reason}: ${getErrorMessage(error)}` }, error);
  });
  if (found.nodeId === nodeId) return;
  throw new SkeinError("PRECONDITION", {
    reason: `the advertised address ${address} belongs to a different node (${found.nodeId})`,
  });
}
