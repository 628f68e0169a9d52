import type { ManagerRecord, Node } from "../../../model/node/node.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { Member, RaftStatus } from "../../../raft/io/types.ts";
import { keepsQuorum, type Voter } from "../../control/context.ts";
import { isHealthy } from "./full-disks.ts";
import { getNextVoteAction, type VoteAction } from "./votes.ts";

/** One step in reconciling the Raft membership with the managers in the cluster state. */
export type MembershipAction =
  /**
   * This manager has recovered from a loss of quorum and is now the only Raft member. The cluster state must be
   * updated, because it still contains this manager's previous Raft ID and the managers that are no longer members.
   */
  | { readonly kind: "takeOver"; readonly manager: Member; readonly lost: readonly NodeId[] }
  /** The leader has a new address. Any other manager sends its new address in its join request. */
  | { readonly kind: "changeAddress"; readonly raftId: number; readonly address: string }
  /** Demotes a manager: removes it from Raft, and then updates the stored node. */
  | { readonly kind: "demote"; readonly nodeId: NodeId; readonly raftId: number }
  /** The leader itself is being demoted, so it must transfer leadership first. */
  | { readonly kind: "handOver" }
  /**
   * Removes a Raft member that has no node in the cluster state, because the node was removed or never finished
   * joining.
   */
  | { readonly kind: "removeStray"; readonly raftId: number }
  /** Raft has removed the member, but the cluster state still lists the node as a manager. */
  | { readonly kind: "clearRow"; readonly nodeId: NodeId }
  /** The member has gained or lost its vote in Raft, and the stored node must follow. */
  | { readonly kind: "recordVote"; readonly nodeId: NodeId; readonly manager: ManagerRecord }
  | VoteAction;

export interface MembershipState {
  readonly self: NodeId;
  /** The Raft id of this leader. */
  readonly raftId: number;
  /** The advertised address of this leader. If omitted, the stored address is not checked. */
  readonly address?: string;
  readonly nodes: Iterable<Node>;
  readonly members: RaftStatus["members"];
  /** The Raft IDs of members that have no node in the cluster state and are no longer joining. */
  readonly forgotten: ReadonlySet<number>;
  /** See `awaitsEncryption`. */
  readonly waitingNodes?: readonly NodeId[] | undefined;
}

/**
 * Returns the next step, or undefined if the stored managers match the Raft members. Steps run one at a time, because
 * each step changes the quorum that the next step needs. A member is not removed if that would cause loss of quorum.
 */
export function getNextMembershipAction(state: MembershipState): MembershipAction | undefined {
  const { self, raftId, address, members, forgotten } = state;
  const nodes = [...state.nodes];
  const managers = nodes.filter((node) => node.manager !== undefined);
  const canRemove = (id: number): boolean => keepsQuorum(getVoters(state), new Set([id]));
  const isMember = (id: number | undefined): boolean => members.some((member) => member.id === id);
  const ownMember = members.find((member) => member.id === raftId);
  const registered = managers.find((node) => node.id === self)?.manager;
  const registeredRaftId = registered?.raftId;
  if (
    ownMember !== undefined &&
    registeredRaftId !== undefined &&
    registeredRaftId !== raftId &&
    !isMember(registeredRaftId)
  ) {
    const lostManagers = managers.filter(({ id, manager }) => id !== self && !isMember(manager?.raftId));
    return { kind: "takeOver", manager: ownMember, lost: lostManagers.map(({ id }) => id) };
  }
  if (address !== undefined && registered?.raftId === raftId && registered.address !== address)
    return { kind: "changeAddress", raftId, address };
  for (const { id, manager } of managers) {
    const member = members.find((candidate) => candidate.id === manager?.raftId);
    if (manager !== undefined && member !== undefined && member.learner !== (manager.isNonVoter === true))
      return { kind: "recordVote", nodeId: id, manager: toManagerRecord({ ...member, address: manager.address }) };
  }
  // Votes come before demotions, because the only voter can leave only after another manager has a vote.
  const voteAction = getNextVoteAction({ self, nodes, members, waitingNodes: state.waitingNodes });
  if (voteAction !== undefined) return voteAction;
  for (const { id, spec, manager } of managers) {
    if (manager === undefined || spec.Role === "manager") continue;
    if (!isMember(manager.raftId)) return { kind: "clearRow", nodeId: id };
    if (!managers.some((other) => other.id !== id && other.spec.Role === "manager")) continue; // Never demote the last manager.
    if (!canRemove(manager.raftId)) continue;
    return id === self ? { kind: "handOver" } : { kind: "demote", nodeId: id, raftId: manager.raftId };
  }
  const expiredMemberId = [...forgotten].find((id) => canRemove(id));
  return expiredMemberId === undefined ? undefined : { kind: "removeStray", raftId: expiredMemberId };
}

export function toManagerRecord({ id, address, learner }: Member): ManagerRecord {
  return { raftId: id, address, ...(learner && { isNonVoter: true }) };
}

/** Returns the voting members as seen by the leader. A member with a full disk is treated as unreachable. */
export function getVoters({ members }: Pick<RaftStatus, "members">): readonly Voter[] {
  return members.filter(({ learner }) => !learner).map((member) => ({ id: member.id, reachable: isHealthy(member) }));
}

/**
 * How long to wait before removing a Raft member that has no node in the cluster state. The member may have started
 * joining under the previous leader.
 */
export const unknownMemberTimeoutMs = 30_000;

/** Tracks Raft members that have no node in the cluster state, and reports them for removal after a timeout. */
export class UnknownMembers {
  readonly #unknownSince = new Map<number, number>();

  /**
   * Returns the Raft IDs of members that have had no node in the cluster state for longer than the timeout. Members in
   * `joiningRaftIds` are exempt, because a join can take several attempts.
   */
  findExpired(
    { nodes, members }: Pick<MembershipState, "nodes" | "members">,
    joiningRaftIds: ReadonlySet<number>,
    now: number,
  ): ReadonlySet<number> {
    const knownRaftIds = new Set([...nodes].map((node) => node.manager?.raftId));
    const unknownRaftIds = members.map(({ id }) => id).filter((id) => !knownRaftIds.has(id) && !joiningRaftIds.has(id));
    for (const id of this.#unknownSince.keys()) if (!unknownRaftIds.includes(id)) this.#unknownSince.delete(id);
    for (const id of unknownRaftIds) if (!this.#unknownSince.has(id)) this.#unknownSince.set(id, now);
    return new Set(unknownRaftIds.filter((id) => now - (this.#unknownSince.get(id) ?? now) >= unknownMemberTimeoutMs));
  }
}
