import { expect, test } from "vitest";
import { soakSize } from "../../raft/test/soak.ts";
import { runSeed } from "./run.ts";

/*
 * Simulates random cluster histories. The per-entry invariants must hold after every planning cycle, and the
 * convergence invariants must hold once the cluster is idle. `SEED=n` replays one history, and `RUNS=n` sets how many
 * are tried.
 */

const seed = process.env["SEED"];
const first = Number(seed ?? 0);
const runs = seed === undefined ? Number(process.env["RUNS"] ?? soakSize({ sample: 200, full: 2_000 })) : 1;
const perTest = 25;
const starts = Array.from({ length: Math.ceil(runs / perTest) }, (_, index) => first + index * perTest);

test.each(starts)("upholds all invariants in random histories, starting from seed %i", (start) => {
  for (let item = start; item < Math.min(start + perTest, first + runs); item += 1)
    expect(runSeed(item)).toBe(undefined);
});
