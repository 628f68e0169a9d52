import { afterEach, beforeEach, expect, test } from "vitest";
import { bytes, eventually, TestCluster, type TestMember, until } from "../../test/cluster.ts";
import type { MembershipChange } from "../types.ts";

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.close();
});

/** Starts a member that is not in the cluster yet. */
async function startNonMember(): Promise<TestMember> {
  const member = await cluster.prepare();
  await member.start();
  return member;
}

const add = ({ id, address }: TestMember): MembershipChange => ({ kind: "add", id, address });
const remove = ({ id }: TestMember): MembershipChange => ({ kind: "remove", id });

function membersSeenBy(member: TestMember): readonly (readonly [id: number, learner: boolean])[] {
  return member.running.status().members.map(({ id, learner }) => [id, learner]);
}

test("replaces two of three members in one step and notifies the removed members", async () => {
  const [first, second, third] = [await cluster.bootstrap(), await cluster.join(), await cluster.join()];
  await first.running.propose(bytes("before"));
  const removed: number[] = [];
  for (const { id, running } of [second, third]) running.on("removed", () => removed.push(id));
  const [fourth, fifth] = [await startNonMember(), await startNonMember()];
  const seen: string[] = [];
  const addresses = new Set<string>();
  first.running.on("status", ({ members }) => {
    seen.push(members.map(({ id }) => id).join());
    for (const { address } of members) addresses.add(address);
  });
  await first.running.changeMembers([add(fourth), add(fifth), remove(second), remove(third)]);
  expect(membersSeenBy(first)).toEqual([
    [1, false],
    [4, false],
    [5, false],
  ]);
  // Members 4 and 5 join as learners, one at a time. Members 2 and 3 are then removed in a single step, so every
  // configuration contains either both of them or neither.
  expect([...new Set(seen)]).toEqual(["1,2,3,4", "1,2,3,4,5", "1,4,5"]);
  expect([...addresses].sort()).toEqual(cluster.members.map(({ address }) => address).sort());
  await eventually(() => removed.length === 2, "both members to be notified of their removal");
  await Promise.all([second.stop(), third.stop()]);
  await first.running.propose(bytes("after"));
  for (const { recorder } of [fourth, fifth]) {
    await eventually(() => recorder.values.length === 2, "the new members to catch up");
    expect(recorder.values).toEqual(["before", "after"]);
  }
});

test("removes two of five members in one step and keeps the other three running", async () => {
  const [first, second, third] = [await cluster.bootstrap(), await cluster.join(), await cluster.join()];
  const [fourth, fifth] = [await cluster.join(), await cluster.join()];
  await first.running.changeMembers([remove(fourth), remove(fifth)]);
  await Promise.all([third, fourth, fifth].map((member) => member.stop()));
  await first.running.propose(bytes("by two of three"));
  await eventually(() => second.recorder.values.length === 1, "the second member to catch up");
  expect(membersSeenBy(first)).toHaveLength(3);
});

test("allows a joint change to remove the leader", async () => {
  const [first, second] = [await cluster.bootstrap(), await cluster.join()];
  const newMembers = [await startNonMember(), await startNonMember()];
  await first.running.changeMembers([remove(first), ...newMembers.map(add)]);
  expect(first.running.status().role).toBe("follower");
  await first.stop();
  const next = await cluster.leader();
  await next.running.propose(bytes("on"));
  await eventually(() => membersSeenBy(second).length === 3, "the change to complete on all members");
  expect(membersSeenBy(second)).toEqual([
    [2, false],
    [3, false],
    [4, false],
  ]);
});

test("skips membership changes that have already been applied", async () => {
  const [first, second] = [await cluster.bootstrap(), await cluster.join()];
  const third = await startNonMember();
  const changes = [add(third), remove(second), add(first)];
  await first.running.changeMembers(changes);
  const { commitIndex } = first.running.status();
  await first.running.changeMembers(changes);
  expect(first.running.status().commitIndex).toBe(commitIndex);
  expect(membersSeenBy(first)).toEqual([
    [1, false],
    [3, false],
  ]);
});

test("removes all new learners when one of them never catches up", async () => {
  const [first, second] = [await cluster.bootstrap(), await cluster.join()];
  const changes = [add(await startNonMember()), add(await cluster.prepare()), remove(second)];
  const outcome = first.running.changeMembers(changes, { catchUpMs: 500 });
  await expect(outcome).rejects.toMatchObject({ code: "CATCH_UP_TIMEOUT" });
  expect(membersSeenBy(first)).toEqual([
    [1, false],
    [2, false],
  ]);
});

test("neither promotes nor removes members if the call is aborted while learners are catching up", async () => {
  const [first, second] = [await cluster.bootstrap(), await cluster.join()];
  const controller = new AbortController();
  const changes = [add(await cluster.prepare()), remove(second)];
  const outcome = first.running.changeMembers(changes, { signal: controller.signal });
  const rejected = expect(outcome).rejects.toThrow("cancelled by the caller");
  await until(first.running, ({ members }) => members.length === 3);
  controller.abort(new Error("cancelled by the caller"));
  await rejected;
  expect(membersSeenBy(first)).toEqual([
    [1, false],
    [2, false],
    [3, true],
  ]);
});

test("rejects invalid changes before writing anything", async () => {
  const [first, second] = [await cluster.bootstrap(), await cluster.join()];
  const third = await startNonMember();
  const { commitIndex } = first.running.status();
  const rejections = [
    { changes: [remove(first), remove(second)], code: "CHANGE_INVALID" },
    { changes: [add(third), remove(third)], code: "CHANGE_INVALID" },
    { changes: [{ kind: "add", id: 0, address: "a:1" } as const], code: "CHANGE_INVALID" },
    { changes: [{ kind: "add", id: 9, address: "" } as const], code: "CHANGE_INVALID" },
    { changes: [{ kind: "add", id: 2, address: "elsewhere:1" } as const], code: "MEMBER_EXISTS" },
  ];
  for (const { changes, code } of rejections) {
    await expect(first.running.changeMembers(changes)).rejects.toMatchObject({ code });
  }
  await expect(second.running.changeMembers([add(third)])).rejects.toMatchObject({ code: "NOT_LEADER" });
  expect(first.running.status().commitIndex).toBe(commitIndex);
});
