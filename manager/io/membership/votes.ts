import type { Node } from "../../../model/node/node.ts";
import { findNonVoter } from "../../../model/node/voter.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { MembershipChange, RaftStatus } from "../../../raft/io/types.ts";
import { isHealthy } from "./full-disks.ts";

/* Decides which managers vote. `findNonVoter` has the rule, and this file has the safe order of the changes. */

export type VoteAction =
  /** Gives or takes votes in a single Raft change. */
  | { readonly kind: "changeVotes"; readonly changes: readonly MembershipChange[] }
  /** The leader must lose its vote, so it transfers leadership first. */
  | { readonly kind: "handOver" };

export interface VoteState {
  readonly self: NodeId;
  readonly nodes: readonly Node[];
  readonly members: RaftStatus["members"];
  /** The nodes whose join has not succeeded yet. Their users may delete them, so quorum must not depend on them. */
  readonly waitingNodes?: readonly NodeId[] | undefined;
}

/** Returns the next step towards the desired voters, or undefined if there is none or if it must wait. */
export function getNextVoteAction({ self, nodes, members, waitingNodes = [] }: VoteState): VoteAction | undefined {
  // A promoted node counts only after it has joined Raft, so that an offline node changes no vote.
  const joined = nodes.flatMap((node) => {
    const member = node.spec.Role === "manager" && members.find(({ id }) => id === node.manager?.raftId);
    return member ? [{ ...node, member }] : [];
  });
  const admitted = joined.filter(({ id }) => !waitingNodes.includes(id));
  // After the demotion of all other managers, a waiting manager is the only successor.
  const managers = admitted.length > 0 ? admitted : joined;
  const nonVoter = findNonVoter(managers, ({ id }) => id === self);
  const candidates = managers.filter((manager) => manager.member.learner && manager !== nonVoter);
  if (candidates.length > 0) {
    const ready = candidates.filter(({ member, isLogStalled }) => isHealthy(member) && isLogStalled !== true);
    // One voter becomes three in a single step. A stop at two voters would add a point of failure.
    const wouldStopAtTwo = ready.length < candidates.length && countVoters(members) + ready.length === 2;
    if (ready.length === 0 || wouldStopAtTwo) return undefined;
    return { kind: "changeVotes", changes: ready.map(({ member: { id, address } }) => ({ kind: "add", id, address })) };
  }
  // A demoted manager leaves Raft first, because the remaining voter may depend on both other votes until then.
  if (nonVoter === undefined || nonVoter.member.learner || countVoters(members) !== 2) return undefined;
  if (!managers.every(({ member }) => isHealthy(member))) return undefined;
  if (nonVoter.id === self) return { kind: "handOver" };
  const { id, address } = nonVoter.member;
  return { kind: "changeVotes", changes: [{ kind: "add-learner", id, address }] };
}

/** Whether a joining manager stays a learner, until `getNextVoteAction` gives it a vote. */
export function joinsAsLearner(joining: Node, { self, nodes, members, waitingNodes = [] }: VoteState): boolean {
  if (waitingNodes.includes(joining.id)) return true;
  const others = nodes.filter(
    ({ id, spec, manager }) => id !== joining.id && !waitingNodes.includes(id) && spec.Role === "manager" && manager,
  );
  const hasLearner = others.some(({ manager }) => members.some(({ id, learner }) => learner && id === manager?.raftId));
  return hasLearner || findNonVoter([...others, joining], ({ id }) => id === self) === joining;
}

function countVoters(members: RaftStatus["members"]): number {
  return members.filter(({ learner }) => !learner).length;
}
