import { expect, test } from "vitest";
import { TestCluster } from "../cluster/harness/cluster.ts";
import { AgedCluster } from "./aged-cluster.ts";

/**
 * Measures CPU time instead of elapsed time. Elapsed time includes elections and timeouts, whose duration does not
 * depend on the cluster size.
 */
async function measure(scale: number): Promise<{ cpuSeconds: number; peakMiB: number }> {
  const world = new TestCluster();
  let cpuSeconds = 0;
  try {
    for (const [name, step] of new AgedCluster(world, scale).steps) {
      const before = process.cpuUsage();
      await step();
      const { user, system } = process.cpuUsage(before);
      cpuSeconds += (user + system) / 1e6;
      process.stdout.write(`${scale}x ${name}: ${((user + system) / 1e6).toFixed(1)} s of CPU time\n`);
    }
  } catch (error) {
    process.stderr.write(world.logs.slice(-20_000));
    throw error;
  } finally {
    await world.close();
  }
  return { cpuSeconds, peakMiB: process.resourceUsage().maxRSS / 1024 };
}

test("a long-lived cluster works at two sizes, and its memory usage grows at most linearly", async () => {
  const baseMiB = process.memoryUsage.rss() / 2 ** 20;
  // Measure the small cluster first. A process's peak memory never decreases, so the large cluster's peak would hide
  // the small cluster's peak.
  const small = await measure(1);
  const large = await measure(10);
  const cpuRatio = large.cpuSeconds / small.cpuSeconds;
  const memoryRatio = (large.peakMiB - baseMiB) / (small.peakMiB - baseMiB);
  process.stdout.write(`${JSON.stringify({ small, large, cpuRatio, memoryRatio })}\n`);
  // The CPU ratio varies with the load on the host, so it is only reported.
  expect(memoryRatio).toBeLessThanOrEqual(10);
}, 3_600_000);
