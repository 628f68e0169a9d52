import { expect, test } from "vitest";
import { CoreNetwork, createCore } from "../test/core-network.ts";
import type { MemberChange, Message } from "./types.ts";

const threeVoters = { voters: [1, 2, 3] };

function between(left: number, right: number): (message: Message) => boolean {
  return ({ from, to }) => !((from === left && to === right) || (from === right && to === left));
}

function only(...ids: readonly number[]): (message: Message) => boolean {
  return ({ from, to }) => ids.includes(from) && ids.includes(to);
}

function member(kind: MemberChange["kind"], id: number): MemberChange {
  return { kind, id, address: `host-${id}:1` };
}

test("grants a vote only after the vote is saved to disk", () => {
  const core = createCore(2, threeVoters);
  core.step({ kind: "vote", from: 1, to: 2, term: 2, lastIndex: 1, lastTerm: 1, forced: false });
  const ready = core.ready();
  expect(ready.hard).toEqual({ term: 2, vote: 1, commit: 1 });
  expect(ready.mustSync).toBe(true);
  expect(ready.messages).toEqual([]);
  expect(ready.messagesAfterSave).toMatchObject([{ kind: "vote-reply", to: 1, reject: false }]);
});

test("acknowledges and applies entries only after they are saved", () => {
  const core = createCore(2, threeVoters);
  const entry = { kind: "normal", index: 2, term: 2, data: new Uint8Array(1) } as const;
  const place = { previousIndex: 1, previousTerm: 1, commit: 2 };
  core.step({ kind: "append", from: 1, to: 2, term: 2, ...place, entries: [entry] });
  const ready = core.ready();
  expect(ready.messages).toEqual([]);
  expect(ready.messagesAfterSave).toMatchObject([{ kind: "append-reply", index: 2 }]);
  expect(ready.committed).toEqual([]);
  expect(core.hasReady()).toBe(false);
  core.saved(ready.sequence);
  expect(core.ready().committed).toEqual([entry]);
});

test("counts the leader's own entries toward the quorum only after they are saved", () => {
  const core = createCore(1, { voters: [1] });
  core.campaign();
  for (let round = 0; round < 2; round += 1) core.saved(core.ready().sequence);
  expect(core.soft.role).toBe("leader");
  const ready = core.ready();
  expect(ready.entries).toHaveLength(1);
  expect(core.hard.commit).toBe(1);
  core.saved(ready.sequence);
  expect(core.hard.commit).toBe(2);
});

test("denies votes to a candidate with an outdated log", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters, { preVote: false, checkQuorum: false });
  net.elect(1);
  net.passes = only(1, 2);
  net.propose(1, "a");
  net.passes = () => true;
  net.elect(3);
  expect(net.core(3).soft.role).not.toBe("leader");
  net.elect(2);
  expect(net.core(2).soft.role).toBe("leader");
  expect(net.texts(3)).toEqual(["a"]);
});

test("does not disrupt the cluster when a partitioned member returns", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.passes = only(1, 2);
  net.tick(3, 60);
  expect(net.core(3).hard.term).toBe(2);
  net.passes = () => true;
  net.tick(1, 1);
  expect([1, 2, 3].map((id) => net.core(id).soft.leader)).toEqual([1, 1, 1]);
  expect(net.core(1).hard.term).toBe(2);
});

test("denies votes while the leader is active, except during a leadership transfer", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters, { preVote: false });
  net.elect(1);
  net.elect(2);
  expect([1, 3].map((id) => net.core(id).soft.leader)).toEqual([1, 1]);
  const request = { kind: "vote", from: 2, to: 3, term: 9, lastIndex: 2, lastTerm: 2 } as const;
  net.core(3).step({ ...request, forced: false });
  expect(net.core(3).hard.term).toBe(2);
  net.core(3).step({ ...request, forced: true });
  expect(net.core(3).hard).toMatchObject({ term: 9, vote: 2 });
});

test("grants at most one vote per term", () => {
  const core = createCore(3, threeVoters);
  const request = { kind: "vote", to: 3, term: 2, lastIndex: 1, lastTerm: 1, forced: false } as const;
  core.step({ ...request, from: 1 });
  core.step({ ...request, from: 2 });
  core.step({ ...request, from: 1 });
  expect(core.ready().messagesAfterSave).toMatchObject([
    { to: 1, reject: false },
    { to: 2, reject: true },
    { to: 1, reject: false },
  ]);
});

test("does not campaign until a committed membership change has been applied", () => {
  const core = createCore(2, threeVoters);
  const change = { transition: "auto", changes: [member("remove", 3)] } as const;
  const entry = { kind: "change", index: 2, term: 1, change } as const;
  core.step({
    kind: "append",
    from: 1,
    to: 2,
    term: 1,
    previousIndex: 1,
    previousTerm: 1,
    commit: 2,
    entries: [entry],
  });
  core.campaign();
  expect(core.soft.role).toBe("follower");
  core.step({ kind: "timeout-now", from: 1, to: 2, term: 1 });
  core.saved(core.ready().sequence);
  const { committed } = core.ready();
  core.applyChange(change);
  core.applied(committed);
  expect(core.soft.role).toBe("candidate");
});

test("steps down when a quorum stops responding", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.passes = () => false;
  net.tick(1, 20);
  expect(net.core(1).soft).toEqual({ role: "follower", leader: 0 });
});

test("does not commit entries from an older term by counting replicas", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters, { preVote: false, checkQuorum: false });
  net.elect(1);
  net.passes = () => false;
  net.propose(1, "old");
  net.passes = only(2, 3);
  net.elect(2);
  net.passes = () => false;
  net.elect(1);
  net.passes = (message) => only(1, 3)(message) && message.kind !== "append-reply";
  net.elect(1);
  const { commit } = net.core(1).hard;
  expect(net.core(1).lastIndex).toBeGreaterThan(commit);
  expect(net.texts(1)).toEqual([]);
});

test("delays a read until the leader has confirmed its leadership", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.passes = (message) => message.kind !== "append-reply";
  net.elect(1);
  net.core(1).read(7);
  net.settle();
  expect(net.reads).toEqual([]);
  net.passes = () => true;
  net.tick(1, 1);
  expect(net.reads).toEqual([{ member: 1, id: 7, index: 2 }]);
  net.passes = () => false;
  net.core(1).read(8);
  net.tick(1, 1);
  expect(net.reads).toHaveLength(1);
  net.passes = between(1, 3);
  net.tick(1, 1);
  expect(net.reads).toHaveLength(2);
  expect(net.core(2).read(9)).toBe(false);
});

test("delays a read in a single-member cluster until an entry of the current term is committed", () => {
  const core = createCore(1, { voters: [1] });
  core.campaign();
  for (let round = 0; round < 2; round += 1) core.saved(core.ready().sequence);
  expect(core.read(1)).toBe(true);
  const ready = core.ready();
  expect(ready.reads).toEqual([]);
  core.saved(ready.sequence);
  expect(core.ready().reads).toEqual([{ id: 1, index: 2 }]);
  core.read(2);
  expect(core.ready().reads).toEqual([{ id: 2, index: 2 }]);
});

test("completes a pending read when the unresponsive members are removed", () => {
  const net = new CoreNetwork([1, 2], { voters: [1, 2] });
  net.elect(1);
  net.passes = ({ kind }) => kind !== "heartbeat";
  net.core(1).read(7);
  net.change(1, member("remove", 2));
  expect(net.reads).toEqual([{ member: 1, id: 7, index: 2 }]);
});

test("transfers leadership once the target has caught up", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.passes = between(1, 3);
  net.propose(1, "a");
  net.core(1).transferLeadership(3);
  net.settle();
  expect(net.propose(1, "b")).toMatchObject({ kind: "refused", refusal: "transferring" });
  net.passes = () => true;
  net.tick(1, 1);
  expect(net.core(3).soft.role).toBe("leader");
  expect(net.texts(3)).toEqual(["a"]);
});

test("aborts a leadership transfer that times out", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters, { checkQuorum: false });
  net.elect(1);
  net.passes = between(1, 3);
  net.core(1).transferLeadership(3);
  net.tick(1, 10);
  expect(net.core(1).transferee).toBe(0);
  expect(net.propose(1, "b").kind).toBe("appended");
});

test("replicates to learners without counting them toward the quorum", () => {
  const net = new CoreNetwork([1, 2, 3, 4], { voters: [1, 2], learners: [3, 4] });
  net.elect(1);
  net.passes = ({ from, to }) => from !== 2 && to !== 2;
  net.propose(1, "a");
  expect(net.texts(1)).toEqual([]);
  net.passes = () => true;
  net.tick(1, 1);
  expect([1, 2, 3, 4].map((id) => net.texts(id))).toEqual([["a"], ["a"], ["a"], ["a"]]);
  net.tick(3, 100);
  expect(net.core(3).soft.role).toBe("follower");
});

test("allows only one pending membership change", () => {
  const net = new CoreNetwork([1, 2, 3, 4], threeVoters);
  net.elect(1);
  net.passes = () => false;
  expect(net.change(1, member("add-voter", 4)).kind).toBe("appended");
  expect(net.change(1, member("remove", 2))).toMatchObject({ kind: "refused", refusal: "change-pending" });
  net.passes = () => true;
  net.tick(1, 1);
  expect(net.core(1).config.voters).toEqual([1, 2, 3, 4]);
  expect(net.change(1, member("remove", 2)).kind).toBe("appended");
  expect(net.core(4).config.voters).toEqual([1, 3, 4]);
});

test("notifies a stale leader of the newer term if this member cannot campaign", () => {
  const withoutPreVote = { preVote: false, checkQuorum: false };
  const append = { kind: "heartbeat", from: 1, term: 2, commit: 1, read: 0 } as const;
  const responses = [2, 4].map((id) => {
    const core = createCore(id, { voters: [1, 2, 3], learners: [4] }, withoutPreVote);
    core.step({ kind: "vote", from: 3, to: id, term: 9, lastIndex: 1, lastTerm: 1, forced: false });
    core.ready();
    core.step({ ...append, to: id });
    return core.ready().messagesAfterSave.map(({ kind, to, term }) => `${kind} to ${to} in term ${term}`);
  });
  expect(responses).toEqual([[], ["append-reply to 1 in term 9"]]);
});

test("rejects a proposal that contains two membership changes, without leaving either change pending", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  const changes = [4, 5].map(
    (id) => ({ kind: "change", change: { transition: "auto", changes: [member("add-learner", id)] } }) as const,
  );
  expect(net.core(1).propose(changes)).toMatchObject({ kind: "refused", refusal: "change-pending" });
  expect(net.change(1, member("add-learner", 4)).kind).toBe("appended");
});

test("requires both majorities of a joint configuration for commits and elections", () => {
  const config = { voters: [1, 4, 5], outgoing: [1, 2, 3] };
  const net = new CoreNetwork([1, 2, 3, 4, 5], config, { checkQuorum: false, preVote: false });
  net.passes = only(1, 4, 5);
  net.elect(1);
  expect(net.core(1).soft.role).toBe("candidate");
  net.passes = () => true;
  net.elect(1);
  expect(net.core(1).soft.role).toBe("leader");
  net.passes = only(1, 4, 5);
  net.propose(1, "a");
  expect(net.texts(1)).toEqual([]);
  net.passes = only(1, 2, 4);
  net.tick(1, 1);
  expect(net.texts(1)).toEqual(["a"]);
});

test("replaces two voters through a joint configuration, and exits the joint configuration automatically", () => {
  const net = new CoreNetwork([1, 2, 3, 4], threeVoters);
  net.elect(1);
  net.change(1, member("remove", 2), member("add-voter", 4));
  expect(net.core(1).config).toMatchObject({ voters: [1, 3, 4], outgoing: [] });
  net.propose(1, "a");
  expect(net.texts(4)).toEqual(["a"]);
});

test("transfers leadership to the most up-to-date voter when the leader is removed", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.change(1, member("remove", 1));
  expect(net.core(1).soft.role).toBe("follower");
  const leaders = [2, 3].filter((id) => net.core(id).soft.role === "leader");
  expect(leaders).toHaveLength(1);
  expect(net.core(2).config.voters).toEqual([2, 3]);
});

test("rejects an oversized proposal with a reason, without appending anything", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters, { maxProposalBytes: 10, maxUncommittedBytes: 15 });
  expect(net.propose(2, "x")).toMatchObject({ kind: "refused", refusal: "not-leader" });
  net.elect(1);
  const before = net.core(1).lastIndex;
  expect(net.propose(1, "12345678901")).toMatchObject({ kind: "refused", refusal: "too-large" });
  net.passes = () => false;
  expect(net.propose(1, "1234567890").kind).toBe("appended");
  expect(net.propose(1, "123456")).toMatchObject({ kind: "refused", refusal: "full" });
  net.passes = () => true;
  net.tick(1, 1);
  expect(net.propose(1, "123456").kind).toBe("appended");
  expect(net.core(1).lastIndex).toBe(before + 2);
});

test("sends a snapshot to a follower that needs compacted entries", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.passes = only(1, 2);
  for (const text of ["a", "b", "c"]) net.propose(1, text);
  const core = net.core(1);
  core.snapshotTaken({ index: core.appliedIndex, term: core.hard.term, config: core.config });
  core.compact(core.appliedIndex);
  net.passes = () => true;
  net.tick(1, 1);
  expect(net.seen.some((message) => message.kind === "snapshot" && message.to === 3)).toBe(true);
  expect(net.core(3).appliedIndex).toBe(core.appliedIndex);
  net.propose(1, "d");
  expect(net.texts(3)).toEqual(["d"]);
});

test("starts an election after the randomized timeout that was passed to `tick`", () => {
  const core = createCore(1, threeVoters);
  for (let tick = 0; tick < 16; tick += 1) core.tick(17);
  expect(core.soft.role).toBe("follower");
  core.tick(17);
  expect(core.soft.role).toBe("pre-candidate");
});

test('steps down as soon as the leader is removed when stepDownOnRemoval is "at-once"', () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters, { stepDownOnRemoval: "at-once" });
  net.elect(1);
  net.change(1, member("remove", 1));
  expect([1, 2, 3].map((id) => net.core(id).soft.role)).toEqual(["follower", "follower", "follower"]);
  net.elect(2);
  expect(net.core(2).config.voters).toEqual([2, 3]);
});

test("accepts a second pending change when checkChanges is off", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters, { checkChanges: false });
  net.elect(1);
  net.passes = () => false;
  net.change(1, member("add-learner", 4));
  expect(net.change(1, member("add-learner", 5)).kind).toBe("appended");
  net.passes = () => true;
  net.tick(1, 1);
  expect(net.core(2).config.learners).toEqual([4, 5]);
});

test("cancels a pending leadership transfer when the new target is the leader itself", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.passes = between(1, 3);
  net.propose(1, "a");
  net.core(1).transferLeadership(3);
  net.core(1).transferLeadership(1);
  expect(net.propose(1, "b").kind).toBe("appended");
  net.passes = () => true;
  net.tick(1, 1);
  expect(net.core(1).soft.role).toBe("leader");
});

test("limits the total size of entries that are being applied", () => {
  const core = createCore(2, threeVoters, { applyUnsaved: true, maxApplyBytes: 100 });
  const entries = [2, 3, 4].map((index) => ({ kind: "normal", index, term: 2, data: new Uint8Array(30) }) as const);
  const place = { previousIndex: 1, previousTerm: 1, commit: 4 };
  core.step({ kind: "append", from: 1, to: 2, term: 2, ...place, entries });
  const first = core.ready().committed;
  expect(first.map(({ index }) => index)).toEqual([2]);
  expect(core.hasReady()).toBe(false);
  core.applied(first);
  expect(core.ready().committed.map(({ index }) => index)).toEqual([3]);
});

test("lists self-addressed votes and acknowledgements in `Ready.promises`", () => {
  const core = createCore(1, threeVoters, { preVote: false });
  core.campaign();
  const { messagesAfterSave, promises } = core.ready();
  const own = promises.filter(({ to }) => to === 1);
  expect(own).toMatchObject([{ kind: "vote-reply", from: 1, reject: false }]);
  expect(messagesAfterSave).toEqual(promises.filter(({ to }) => to !== 1));
});

test("returns a read index to a follower without contacting the third member", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.propose(1, "x");
  const { term, commit } = net.core(1).hard;
  net.seen.length = 0;
  expect(net.core(1).readIndexFor(2, term)).toBe(commit);
  expect(net.core(1).readIndexFor(2, term - 1)).toBeUndefined();
  expect(net.core(1).readIndexFor(4, term)).toBeUndefined();
  expect(net.core(3).readIndexFor(2, term)).toBeUndefined();
  expect(net.seen).toEqual([]);
});

test("returns no read index when the requester is in a later term", () => {
  const net = new CoreNetwork([1, 2, 3], threeVoters);
  net.elect(1);
  net.passes = only(2, 3);
  net.core(3).forgetLeader();
  net.elect(2);
  expect([1, 2].map((id) => net.core(id).soft.role)).toEqual(["leader", "leader"]);
  for (const reader of [2, 3]) expect(net.core(1).readIndexFor(reader, net.core(reader).hard.term)).toBeUndefined();
});

test("returns no read index while leadership is unconfirmed", () => {
  const silent = new CoreNetwork([1, 2, 3], threeVoters);
  silent.passes = ({ kind }) => kind !== "append-reply";
  silent.elect(1);
  expect(silent.core(1).soft.role).toBe("leader");
  expect(silent.core(1).readIndexFor(2, silent.core(1).hard.term)).toBeUndefined();
  const fiveVoters = new CoreNetwork([1, 2, 3, 4, 5], { voters: [1, 2, 3, 4, 5] });
  fiveVoters.elect(1);
  expect(fiveVoters.core(1).readIndexFor(2, fiveVoters.core(1).hard.term)).toBeUndefined();
});
