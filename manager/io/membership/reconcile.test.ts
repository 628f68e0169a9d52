import { describe, expect, test } from "vitest";
import type { Node, Role } from "../../../model/node/node.ts";
import { asId } from "../../../model/shared/id.ts";
import { getNextMembershipAction, type MembershipState, UnknownMembers, unknownMemberTimeoutMs } from "./reconcile.ts";
import { joinsAsLearner } from "./votes.ts";

const node = (id: string, wanted: Role, raftId?: number): Node =>
  // The code under test reads only these fields.
  ({
    id,
    spec: { Role: wanted, Labels: {} },
    ...(raftId === undefined ? {} : { manager: { raftId, address: "" } }),
  }) as unknown as Node;
const members = (...ids: number[]) => ids.map((id) => ({ id, address: "", learner: false, reachable: true }));
const nextAction = (part: Partial<MembershipState>) =>
  getNextMembershipAction({
    self: asId("n1"),
    raftId: 1,
    nodes: [],
    members: [],
    forgotten: new Set(),
    ...part,
  });

describe("getNextMembershipAction", () => {
  const settled = [node("n1", "manager", 1), node("n2", "manager", 2), node("w", "worker")];

  test("returns no action when the stored managers match the Raft members", () => {
    expect(nextAction({ nodes: settled, members: members(1, 2) })).toBeUndefined();
  });

  test("removes a demoted manager from Raft, and then updates the stored node", () => {
    const nodes = [node("n1", "manager", 1), node("n2", "worker", 2)];
    expect(nextAction({ nodes, members: members(1, 2) })).toEqual({ kind: "demote", nodeId: "n2", raftId: 2 });
    expect(nextAction({ nodes, members: members(1) })).toEqual({ kind: "clearRow", nodeId: "n2" });
  });

  test("gives a manager no vote until its join has succeeded, unless it is the only successor", () => {
    const learner = { ...node("n2", "manager"), manager: { raftId: 2, address: "", isNonVoter: true } } as const;
    const pair = members(1, 2).map((member) => ({ ...member, learner: member.id === 2 }));
    const state = { nodes: [node("n1", "manager", 1), learner], members: pair, waitingNodes: [learner.id] };
    expect(joinsAsLearner(learner, { ...state, self: asId("n1"), members: members(1) })).toBe(true);
    expect(nextAction(state)).toBeUndefined();
    expect(nextAction({ ...state, waitingNodes: [] })?.kind).toBe("changeVotes");
    expect(nextAction({ ...state, nodes: [node("n1", "worker", 1), learner] })?.kind).toBe("changeVotes");
  });

  test("transfers leadership when the leader is demoted", () => {
    const nodes = [node("n1", "worker", 1), node("n2", "manager", 2)];
    expect(nextAction({ nodes, members: members(1, 2) })).toEqual({ kind: "handOver" });
  });

  test("never removes the last manager", () => {
    expect(nextAction({ nodes: [node("n1", "worker", 1)], members: members(1) })).toBeUndefined();
  });

  test("never removes a member needed for quorum", () => {
    const withUnreachable = (unreachableIds: readonly number[], ...ids: number[]) =>
      members(...ids).map((one) => ({ ...one, reachable: !unreachableIds.includes(one.id) }));
    const nodes = [...settled, node("n3", "worker", 3), node("n4", "worker", 4), node("n5", "manager", 5)];
    expect(nextAction({ nodes, members: withUnreachable([4, 5], 1, 2, 3, 4, 5) })).toEqual({
      kind: "demote",
      nodeId: "n4",
      raftId: 4,
    });
    expect(nextAction({ nodes, members: withUnreachable([5], 1, 2, 3, 5) })).toEqual({
      kind: "demote",
      nodeId: "n3",
      raftId: 3,
    });
    expect(nextAction({ nodes, members: withUnreachable([2, 5], 1, 2, 3, 5) })).toEqual({
      kind: "clearRow",
      nodeId: "n4",
    });
    expect(nextAction({ nodes: nodes.slice(0, 4), members: withUnreachable([2], 1, 2, 3) })).toBeUndefined();
  });

  test("updates the stored nodes after a recovery from loss of quorum", () => {
    const own = { id: 9, address: "", learner: false };
    const nodes = [...settled, node("n3", "manager", 3)];
    expect(nextAction({ raftId: 9, nodes, members: [own] })).toEqual({
      kind: "takeOver",
      manager: own,
      lost: ["n2", "n3"],
    });
    // A manager that joined after the recovery remains a manager.
    const joined = [own, ...members(3)];
    expect(nextAction({ raftId: 9, nodes, members: joined })).toEqual({ kind: "takeOver", manager: own, lost: ["n2"] });
  });

  test("removes a Raft member whose join has timed out", () => {
    const expired = { nodes: settled, members: members(1, 2, 9) };
    const unknown = new UnknownMembers();
    const next = (now: number, ...joiningRaftIds: number[]) =>
      nextAction({ ...expired, forgotten: unknown.findExpired(expired, new Set(joiningRaftIds), now) });
    expect(next(0)).toBeUndefined();
    // A member that is far behind needs several attempts to catch up.
    expect(next(unknownMemberTimeoutMs, 9)).toBeUndefined();
    expect(next(unknownMemberTimeoutMs + 1)).toBeUndefined();
    expect(next(2 * unknownMemberTimeoutMs)).toBeUndefined();
    expect(next(2 * unknownMemberTimeoutMs + 1)).toEqual({ kind: "removeStray", raftId: 9 });
  });
});
