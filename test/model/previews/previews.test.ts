import { expect, test } from "vitest";
import { Random } from "../../../raft/test/random.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import { shrink } from "../run.ts";
import { generatePreviewOperations } from "./histories.ts";
import { findPreviewViolation } from "./simulation.ts";

/* Interleaves previews with node failures, moves and leader changes. `SEED=n` sets the first history, and `RUNS=n` their number. */

const first = Number(process.env["SEED"] ?? 0);
const runs = Number(process.env["RUNS"] ?? soakSize({ sample: 5, full: 300 }));
const perTest = 5;
const starts = Array.from({ length: Math.ceil(runs / perTest) }, (_, index) => first + index * perTest);

test.each(starts)("upholds the invariants of previews, starting from seed %i", async (start) => {
  const reached = new Set<string>();
  for (let seed = start; seed < start + perTest; seed += 1) {
    const lines = generatePreviewOperations(new Random(seed));
    const rule = await findPreviewViolation(lines, { reached });
    if (rule !== undefined)
      expect.fail([rule, `SEED=${seed}`, ...(await shrink(lines, {}, rule, findPreviewViolation))].join("\n"));
  }
  if (start === 0) expect([...reached]).toEqual(expect.arrayContaining(["expired", "removed", "status 400"]));
});

test("deletes the volumes on nodes that return after the expiry", async () => {
  const lines = [
    "preview pr deploy a 1 60000",
    "work",
    "work",
    "kill m1",
    "kill w1",
    "kill w2",
    "leader",
    "wait 90000",
  ];
  const reached = new Set<string>();
  expect(await findPreviewViolation(lines, { reached })).toBeUndefined();
  expect(reached).toContain("volume on a down node");
});

test("finishes the removal of a preview whose task never created its volume", async () => {
  const lines = ["preview admin deploy a-b 5 5000", "preview admin deploy c 7 3600000", "kill w2"];
  expect(await findPreviewViolation(lines, {})).toBeUndefined();
});
