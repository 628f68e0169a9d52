import { expect, test } from "vitest";
import { Random } from "../../../raft/test/random.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import { GenerationSimulation } from "./simulation.ts";

/* Simulates failovers, restores and drills, and boots the managers that they have replaced. */

const runs = Number(process.env["RUNS"] ?? soakSize({ sample: 100, full: 10_000 }));

test("lets only the newer of two generations write, once they can reach each other", async () => {
  const reached = new Set<string>();
  const run = async (seed: number): Promise<void> => {
    const simulation = new GenerationSimulation(new Random(seed), reached);
    for (let step = 0; step < 200; step += 1) await simulation.step();
    await simulation.heal();
  };
  for (let seed = 0; seed < runs; seed += 1) await expect(run(seed), `seed ${seed}`).resolves.toBeUndefined();
  expect([...reached].sort()).toEqual([
    "a drill continues",
    "a replaced manager boots, and writes nothing",
    "the replaced voter returns without a vote",
    "two recoveries have one number",
  ]);
}, 600_000);
