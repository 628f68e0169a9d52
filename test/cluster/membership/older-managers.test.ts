import { afterEach, beforeEach, expect, test } from "vitest";
import { waitForUpgradedQuorum } from "../../../manager/io/membership/older-managers.ts";
import { decodeEntry, encodeEntry, getEntryFormat } from "../../../manager/store/codec.ts";
import type { Change } from "../../../model/cluster/view.ts";
import { v1 } from "../../../proto/rpc.ts";
import { bytes, eventually, TestCluster, type TestMember, until } from "../../../raft/test/cluster.ts";

/* Members without `dataFormat` stand for the previous version. test/e2e/upgrade/upgrade.e2e.ts runs that version itself. */

const upgraded = {
  dataFormat: { version: 2, getVersion: (data: Uint8Array) => Number(String.fromCharCode(data[0] ?? 0)) },
};
const { signal } = new AbortController();
let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});
afterEach(() => cluster.close());

/** The first `upgradedCount` members are upgraded, and the first member is the leader. */
async function start(count: number, upgradedCount: number, options = {}): Promise<TestMember> {
  const leader = await cluster.bootstrap({ ...upgraded, ...options });
  for (let joined = 1; joined < count; joined += 1) await cluster.join(joined < upgradedCount ? upgraded : {});
  return leader;
}

const member = (id: number): TestMember => cluster.members[id - 1] as TestMember;

test.each([
  [1, 1, true],
  [2, 1, false],
  [2, 2, true],
  [3, 1, false],
  [3, 2, true],
  [5, 2, false],
  [5, 3, true],
])("with %i voters, of which %i are upgraded, an upgraded manager leads: %s", async (count, upgradedCount, leads) => {
  const elected = await start(count, upgradedCount);
  await until(elected.running, ({ members }) => members.every(({ reachable }) => reachable));
  expect(await waitForUpgradedQuorum(elected.running, signal)).toBe(leads);
  expect((await cluster.leader()).id <= upgradedCount).toBe(leads);
});

test("passes the last entries of a failed older leader on to the older survivor", async () => {
  const first = await cluster.bootstrap();
  const [second, third] = [await cluster.join(upgraded), await cluster.join()];
  await third.stop();
  await first.running.propose(bytes("1 acknowledged"));
  await first.stop();
  await third.start();
  expect(await cluster.leader()).toBe(second);
  expect(await waitForUpgradedQuorum(second.running, signal)).toBe(false);
  expect(await cluster.leader()).toBe(third);
  await third.running.propose(bytes("1 next"));
  expect(third.recorder.values).toEqual(["1 acknowledged", "1 next"]);
});

test.each([
  ["entries", {}],
  ["a snapshot", { snapshotEntries: 5, keepEntries: 1, keepBytes: 0 }],
])("withholds %s in the new format from an older member until it is upgraded", async (_, options) => {
  const leader = await start(3, 2, options);
  await leader.running.propose(bytes("1"));
  await eventually(() => member(3).recorder.values.length === 1, "the readable entry");
  await member(3).stop();
  for (let count = 0; count < 20; count += 1) await leader.running.propose(bytes("2"));
  await member(3).start();
  await until(member(3).running, ({ leaderId }) => leaderId === leader.id);
  // These reads need the older member's response, so the leader has had every chance to send it data.
  await member(2).stop();
  for (let count = 0; count < 20; count += 1) await leader.running.readIndex();
  expect(member(3).recorder.values).toEqual(["1"]);
  expect(leader.running.status().members.map(({ hasOlderFormat }) => hasOlderFormat)).toEqual([
    undefined,
    undefined,
    true,
  ]);
  await member(3).stop();
  await member(3).start(upgraded);
  await eventually(() => member(3).recorder.values.length === 21, "all entries");
});

test("writes rows that a reader of plain JSON rejects", () => {
  const changes = [{ table: "alert", id: "a", row: { id: "a" } }] as unknown as readonly Change[];
  const entry = encodeEntry(0, changes);
  expect(getEntryFormat(entry)).toBe(2);
  expect(decodeEntry(entry).changes).toEqual(changes);
  expect(() => JSON.parse(Buffer.from(v1.Entry.decode(entry).changes[0]?.row ?? []).toString())).toThrow(SyntaxError);
  expect(getEntryFormat(v1.Entry.encode({ changes: [{ table: "alert", id: "a" }] }).finish())).toBe(1);
});
