import { expect, test } from "vitest";
import type { Entry } from "../../core/types.ts";
import { bytes, eventually, TestCluster, type TestMember, until } from "../../test/cluster.ts";
import { TcpProxy } from "../../test/tcp-proxy.ts";
import { getCompactionIndex } from "./retention.ts";

/** 100 entries from index 1 on, each with 76 bytes of payload and 24 of overhead. */
const entries = Array.from(
  { length: 100 },
  (_, at): Entry => ({ kind: "normal", index: at + 1, term: 1, data: new Uint8Array(76) }),
);
const defaults = { snapshotIndex: 90, keepEntries: 10, keepBytes: 2_000, matches: [], entries };

test("keeps at most 32 MiB of large entries, unless a reachable member needs them", () => {
  const data = new Uint8Array(1024 * 1024);
  const large = { ...defaults, keepEntries: 500, entries: entries.map((entry) => ({ ...entry, data })) };
  expect(getCompactionIndex(large)).toBe(59);
  expect(getCompactionIndex({ ...large, matches: [40], keepBytes: 64 * 1024 * 1024 })).toBe(40);
});

test.each([
  { label: "without followers", change: {}, index: 80 },
  { label: "when all followers are nearly up to date", change: { matches: [99, 85] }, index: 80 },
  { label: "for a follower that is within keepBytes", change: { matches: [99, 72] }, index: 72 },
  { label: "for a follower that is exactly at keepBytes", change: { matches: [70] }, index: 70 },
  { label: "for a follower that is beyond keepBytes", change: { matches: [69] }, index: 80 },
  { label: "for the slowest follower within keepBytes", change: { matches: [0, 75, 71, 69] }, index: 71 },
  {
    label: "from the start of the log when there is no limit",
    change: { matches: [0], keepBytes: Number.POSITIVE_INFINITY },
    index: 0,
  },
  { label: "when the log starts later", change: { matches: [0, 75], entries: entries.slice(70) }, index: 75 },
  {
    label: "when the missing entries are already compacted",
    change: { matches: [69], entries: entries.slice(70) },
    index: 80,
  },
  { label: "when the log is very short", change: { snapshotIndex: 5 }, index: 0 },
  { label: "when a snapshot has just replaced the log", change: { entries: [], matches: [80] }, index: 80 },
])("computes the compaction index $label", ({ change, index }) => {
  expect(getCompactionIndex({ ...defaults, ...change })).toBe(index);
});

/**
 * Use a large payload, so that the follower's missing entries do not fit into one append. A single append could stay in
 * the send queue, and bring the follower up to date as soon as it reconnects.
 */
const large = Buffer.alloc(100_000, "x");
const snapshotEntries = 20;

/** Waits until no further snapshot is due. A follower that reconnects earlier could be sent two snapshots. */
function waitForLastSnapshot(leader: TestMember, getSnapshotIndex: () => number): Promise<void> {
  return until(leader.running, ({ commitIndex }) => commitIndex - getSnapshotIndex() < snapshotEntries);
}

/**
 * Disconnects member 3 until it is 60 entries behind. Returns the number of snapshots that the member restored to catch
 * up.
 */
async function catchUp(options: { readonly keepBytes: number }): Promise<number> {
  const proxies: TcpProxy[] = [];
  let snapshotIndex = 0;
  let losses = 0;
  const cluster = await TestCluster.create(async (_id, address) => {
    const { proxy, address: proxyAddress } = await TcpProxy.to(address);
    proxies.push(proxy);
    return proxyAddress;
  });
  const log = (_level: string, message: string, fields: Record<string, unknown>): void => {
    if (message === "took a snapshot") snapshotIndex = Number(fields["index"]);
    if (message === "lost the connection to a peer" && fields["peer"] === 3) losses += 1;
  };
  try {
    // With this election timeout, the follower is considered reachable for the whole test.
    const all = { snapshotEntries, keepEntries: 5, tickMs: 50, electionTicks: 600, ...options };
    const leader = await cluster.bootstrap({ ...all, log });
    await cluster.join(all);
    const slow = await cluster.join(all);
    proxies[2]?.freeze();
    proxies[2]?.cut();
    // Messages stay queued until a reconnect attempt fails. Only then does the leader consider them lost.
    await eventually(() => losses >= 2, "the reconnect attempt to fail");
    for (let at = 0; at < 60; at += 1) await leader.running.propose(large);
    await waitForLastSnapshot(leader, () => snapshotIndex);
    proxies[2]?.cut();
    proxies[2]?.thaw();
    await eventually(() => slow.recorder.values.length === 60, "the follower to catch up");
    return slow.recorder.restores;
  } finally {
    for (const proxy of proxies) proxy.thaw();
    await cluster.close();
    for (const proxy of proxies) proxy.close();
  }
}

test("keeps entries for a slow but reachable follower across several snapshots", async () => {
  expect(await catchUp({ keepBytes: 100_000_000 })).toBe(0);
});

test("sends a snapshot to a follower whose missing entries exceed keepBytes", async () => {
  expect(await catchUp({ keepBytes: 1_000_000 })).toBe(1);
});

test("does not keep entries for an unreachable member", async () => {
  const cluster = await TestCluster.create();
  try {
    const options = { snapshotEntries, keepEntries: 5, keepBytes: 1_000_000 };
    const leader = await cluster.bootstrap(options);
    await cluster.join(options);
    const offlineMember = await cluster.join(options);
    await offlineMember.stop();
    await until(leader.running, ({ members }) => members.some(({ id, reachable }) => id === 3 && reachable === false));
    for (let at = 0; at < 60; at += 1) await leader.running.propose(bytes(String(at)));
    await waitForLastSnapshot(leader, () => leader.lastSnapshot);
    await offlineMember.start(options);
    await eventually(() => offlineMember.recorder.values.length === 60, "the member to catch up");
    expect(offlineMember.recorder.restores).toBe(1);
  } finally {
    await cluster.close();
  }
});
