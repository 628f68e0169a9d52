import type { NodeId } from "../../base/id.ts";
import type { Node } from "../../model/node/node.ts";
import type { Member, RaftStatus } from "../../raft/io/types.ts";
import { keepsQuorum, type Voter } from "../control/quorum.ts";
import { isHealthy } from "./full-managers.ts";

/** A step that makes Raft's members match the managers in the rows. */
export type MembershipAction =
  /**
   * The cluster has lost its majority, and this manager continues alone: the rows still contain its former Raft id, and managers that are
   * no members any more.
   */
  | { readonly kind: "takeOver"; readonly manager: Member; readonly lost: readonly NodeId[] }
  /** The node should become a worker: it is removed from Raft, and then its row is updated. */
  | { readonly kind: "demote"; readonly nodeId: NodeId; readonly raftId: number }
  /** Like "demote", for this leader itself: another manager must lead first. */
  | { readonly kind: "handOver" }
  /** Removes a member that belongs to no row: its node was removed, or its joining was given up. */
  | { readonly kind: "removeStray"; readonly raftId: number }
  /** Raft has removed the member, but the row still says that the node is a manager. */
  | { readonly kind: "clearRow"; readonly nodeId: NodeId };

export interface MembershipState {
  readonly self: NodeId;
  /** The Raft id of this leader. */
  readonly raftId: number;
  readonly nodes: Iterable<Node>;
  readonly members: RaftStatus["members"];
  /** Raft ids of members that belong to no row, and that no node is joining with any more. */
  readonly forgotten: ReadonlySet<number>;
}

/**
 * The next step, or undefined if rows and members match. There is one step at a time, because each changes who must agree to the next. A
 * member whose removal would cost the majority remains until others are back.
 */
export function nextMembershipAction(state: MembershipState): MembershipAction | undefined {
  const { self, raftId, members, forgotten } = state;
  const nodes = [...state.nodes];
  const managers = nodes.filter((node) => node.manager !== undefined);
  const isSpared = (id: number): boolean => keepsQuorum(votersOf(state), new Set([id]));
  const isMember = (id: number | undefined): boolean => members.some((member) => member.id === id);
  const own = members.find((member) => member.id === raftId);
  const named = managers.find((node) => node.id === self)?.manager?.raftId;
  if (own !== undefined && named !== undefined && named !== raftId && !isMember(named)) {
    const lost = managers.filter(({ id, manager }) => id !== self && !isMember(manager?.raftId));
    return { kind: "takeOver", manager: own, lost: lost.map(({ id }) => id) };
  }
  for (const { id, spec, manager } of managers) {
    if (manager === undefined || spec.Role === "manager") continue;
    if (!isMember(manager.raftId)) return { kind: "clearRow", nodeId: id };
    if (!managers.some((other) => other.id !== id && other.spec.Role === "manager")) continue; // The last manager remains one.
    if (!isSpared(manager.raftId)) continue;
    return id === self ? { kind: "handOver" } : { kind: "demote", nodeId: id, raftId: manager.raftId };
  }
  const expired = [...forgotten].find((id) => isSpared(id));
  return expired === undefined ? undefined : { kind: "removeStray", raftId: expired };
}

/** The members that have a vote, as the leader sees them. A member with a full disk counts as unreachable. */
export function votersOf({ members }: Pick<RaftStatus, "members">): readonly Voter[] {
  return members.filter(({ learner }) => !learner).map((member) => ({ id: member.id, reachable: isHealthy(member) }));
}

/** How long a member may have no row. It may be joining with the help of the previous leader. */
export const unknownMemberPatienceMs = 30_000;

/** Tracks members that belong to no row, and returns those to remove, after no node has joined with them for long enough. */
export class UnknownMembers {
  readonly #since = new Map<number, number>();

  /** `joining` contains members that are joining at this moment, which may take longer than one attempt. */
  forgotten(
    { nodes, members }: Pick<MembershipState, "nodes" | "members">,
    joining: ReadonlySet<number>,
    now: number,
  ): ReadonlySet<number> {
    const known = new Set([...nodes].map((node) => node.manager?.raftId));
    const unknown = members.map(({ id }) => id).filter((id) => !known.has(id) && !joining.has(id));
    for (const id of this.#since.keys()) if (!unknown.includes(id)) this.#since.delete(id);
    for (const id of unknown) if (!this.#since.has(id)) this.#since.set(id, now);
    return new Set(unknown.filter((id) => now - (this.#since.get(id) ?? now) >= unknownMemberPatienceMs));
  }
}
