import { afterEach, beforeEach, expect, test } from "vitest";
import type { ConfigChange, Entry } from "../../core/types.ts";
import { bytes, eventually, TestCluster, type TestMember, until } from "../../test/cluster.ts";
import { planForceNewCluster } from "./force-new-cluster.ts";

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.close();
});

const newId = 99;
const formerIds = [1, 2, 3];

/** Starts three members with entries in their logs, and then stops all but the first member. */
async function loseQuorum(snapshotEntries = 10_000): Promise<readonly [TestMember, TestMember, TestMember]> {
  const members = [await cluster.bootstrap({ snapshotEntries }), await cluster.join(), await cluster.join()] as const;
  const leader = await cluster.leader();
  for (const value of ["a", "b", "c"]) await leader.running.propose(bytes(value));
  const [survivor, ...lost] = members;
  await eventually(() => survivor.recorder.values.length === 3, "the survivor to apply the entries");
  for (const member of lost) await member.stop();
  return members;
}

test.each([10_000, 2])(
  "creates a new single-member cluster that keeps all acknowledged entries (snapshot every %i entries)",
  async (every) => {
    const [survivor] = await loseQuorum(every);
    await survivor.stop();
    const node = await survivor.start({ id: newId, formerIds });
    await until(node, ({ role }) => role === "leader");
    await node.propose(bytes("d"));
    expect(survivor.recorder.values).toEqual(["a", "b", "c", "d"]);
    expect(node.status().members.map(({ id }) => id)).toEqual([newId]);

    const newMember = await cluster.prepare();
    await newMember.start();
    await node.addMember({ id: newMember.id, address: newMember.address });
    await eventually(() => newMember.recorder.values.length === 4, "the new member to catch up");
    // The new member finds the old members' addresses in its log and connects to them. Their responses must not make
    // the new member conclude that it was removed.
    await node.transferLeadership(newMember.id);
    await newMember.running.propose(bytes("e"));
  },
);

test("does not remove newly added members when the survivor restarts with the same `formerIds`", async () => {
  const [survivor] = await loseQuorum();
  await survivor.stop();
  const node = await survivor.start({ id: newId, formerIds });
  await until(node, ({ role }) => role === "leader");
  const newMember = await cluster.prepare();
  await newMember.start();
  await node.addMember({ id: newMember.id, address: newMember.address });
  await survivor.stop();
  const again = await survivor.start({ id: newId, formerIds });
  await until(again, ({ members }) => members.length === 2);
  await until(again, ({ leaderId }) => leaderId !== 0);
  expect(again.status().members.map(({ id }) => id)).toEqual([newMember.id, newId]);
});

test("sends a removal notice to members of the old cluster when they reconnect", async () => {
  const [survivor, ...lost] = await loseQuorum();
  await survivor.stop();
  const node = await survivor.start({ id: newId, formerIds });
  await until(node, ({ role }) => role === "leader");
  const removed: number[] = [];
  for (const member of lost) (await member.start()).on("removed", () => removed.push(member.id));
  await eventually(() => removed.length === lost.length, "both members to be notified of their removal");
  await eventually(
    () => lost.every(({ running }) => running.status().role !== "leader"),
    "both old members to be non-leaders",
  );
  await expect(lost[0]?.running.propose(bytes("x"))).rejects.toMatchObject({ code: "NOT_LEADER" });
  await node.propose(bytes("d"));
  expect(survivor.recorder.values).toEqual(["a", "b", "c", "d"]);
});

const change = (part: Partial<ConfigChange>): ConfigChange => ({ transition: "auto", changes: [], ...part });
const add = (id: number) => ({ kind: "add-voter", id, address: `host-${id}` }) as const;
const saved = (changes: readonly ConfigChange[]) => ({
  hard: { term: 4, vote: 2, commit: 2 },
  base: { index: 10, term: 3 },
  entries: changes.map((one, at): Entry => ({ kind: "change", index: 11 + at, term: 4, change: one })),
  applied: 10,
  config: { voters: [1], outgoing: [], learners: [], learnersNext: [], autoLeave: false },
  snapshot: undefined,
});
const self = { id: newId, address: "here", formerIds: [1] };

test("writes nothing when the member IDs are invalid", () => {
  expect(planForceNewCluster(saved([change({ changes: [add(newId)] })]), self)).toBeUndefined();
  expect(planForceNewCluster(saved([]), { ...self, formerIds: [7] })).toBeUndefined();
  expect(planForceNewCluster(saved([]), { ...self, formerIds: [] })).toBeUndefined();
});

test("completes an unfinished joint change of the old cluster before forcing the new cluster", () => {
  const last = planForceNewCluster(saved([change({ transition: "explicit", changes: [add(2), add(3)] })]), self);
  expect(last?.hard).toEqual({ term: 5, vote: 0, commit: 14 });
  expect(last?.entries.map(({ index, term }) => [index, term])).toEqual([
    [12, 5],
    [13, 5],
    [14, 5],
  ]);
});
