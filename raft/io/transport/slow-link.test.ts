import { expect, onTestFinished, test } from "vitest";
import { type Overrides, TestCluster } from "../../test/cluster.ts";
import { SlowLink } from "../../test/slow-link.ts";

const entryBytes = 100_000;
const entries = 6;

test.each([
  { by: "appends", overrides: {} },
  { by: "a snapshot", overrides: { snapshotEntries: entries, keepEntries: 0, keepBytes: 0 } },
] satisfies { by: string; overrides: Overrides }[])(
  "does not send any data twice over a 1 Mbit/s link (using $by)",
  async ({ overrides }) => {
    const links: SlowLink[] = [];
    const cluster = await TestCluster.create(async (_id, address) => {
      const link = await SlowLink.to(address);
      link.speed = { megabitsPerSecond: 1, rttMs: 100 };
      links.push(link);
      return link.address;
    });
    onTestFinished(async () => {
      await cluster.close();
      for (const link of links) link.close();
    });
    const leader = await cluster.bootstrap({ tickMs: 100, ...overrides });
    for (let at = 0; at < entries; at += 1) await leader.running.propose(Buffer.alloc(entryBytes, "a"));
    await cluster.join({ tickMs: 100 });
    expect(links[1]?.inward.deliveredBytes).toBeGreaterThan(entries * entryBytes);
    await leader.running.propose(Buffer.from("needs both members"));
    expect(links[1]?.inward.deliveredBytes).toBeLessThan(entries * entryBytes * 1.5);
  },
);
