import { expect, test } from "vitest";
import { Random } from "../../../raft/test/random.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import type { TestCluster } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { generateEvents, RandomSwarm } from "../harness/random-swarm.ts";

/*
 * Applies random events to a swarm, and checks that all nodes converge afterwards. `SEED=n` repeats a run, although
 * real nodes are not fully deterministic. `RUNS=n` sets the number of runs.
 */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

// Seed 1 includes a long loss of quorum, so only `npm run test:long` runs it.
const { first, runs } = soakSize({ sample: { first: 2, runs: 1 }, full: { first: 1, runs: 4 } });
const { SEED, RUNS = SEED === undefined ? runs : 1 } = process.env;
const seeds = Array.from({ length: Number(RUNS) }, (_, index) => Number(SEED ?? first) + index);

test.each(seeds)("converges after random events (SEED=%i)", { timeout: 300_000 }, async (seed) => {
  const lines = generateEvents(new Random(seed));
  const swarm = new RandomSwarm(cluster);
  await swarm.begin();
  for (const line of lines) await swarm.runLine(line);
  await swarm.converge();
  expect(cluster.logs).not.toContain("FATAL");
});
