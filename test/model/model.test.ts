import { describe, expect, test } from "vitest";
import { soakSize } from "../../raft/test/soak.ts";
import { runSeed } from "./run.ts";

/*
 * Simulates random cluster histories. The per-entry invariants must hold after every planning cycle, and the
 * convergence invariants must hold once the cluster is idle. `SEED=n` replays one history, and `RUNS=n` sets how many
 * are tried.
 */

const seed = process.env["SEED"];
const first = Number(seed ?? 0);
const perTest = 25;

describe.each([
  { subject: "placement", hasStorage: false, size: soakSize({ sample: 100, full: 2_000 }) },
  { subject: "data and permissions", hasStorage: true, size: soakSize({ sample: 50, full: 5_000 }) },
])("$subject", ({ hasStorage, size }) => {
  const runs = seed === undefined ? Number(process.env["RUNS"] ?? size) : 1;
  const starts = Array.from({ length: Math.ceil(runs / perTest) }, (_, index) => first + index * perTest);

  test.each(starts)("upholds all invariants in random histories, starting from seed %i", async (start) => {
    for (let item = start; item < Math.min(start + perTest, first + runs); item += 1)
      expect(await runSeed(item, { hasStorage })).toBe(undefined);
  });
});
