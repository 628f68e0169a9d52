import { expect, test } from "vitest";
import type { Random } from "../../../raft/test/random.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import { runSeed } from "../run.ts";

/* Like ../model.test.ts, with histories in which a replaced manager boots and leads with its older state. */

const runs = Number(process.env["RUNS"] ?? soakSize({ sample: 20, full: 1_000 }));
const refresh = ["work", "wait 61000", "work", "work", "work"];
const move = ["admin move shop_db 1 @other", ...refresh];
const recoveries: readonly (readonly string[])[] = [
  ["crash @data", "replace-manager", "work", "admin failover shop_db 1", ...refresh],
  ["replace-manager", "work", "crash @data", "admin failover shop_db 1", "work", "heal", ...refresh],
  ["replace-manager", "work", ...move],
  ["crash @other", "replace-manager", ...refresh],
];

function generate(random: Random): readonly string[] {
  const lines = ["join w1", "join w2", "work", "admin create shop_db volume=shop_data:/data skein.standby=1m", "work"];
  for (let count = 1 + random.below(2); count > 0; count -= 1) {
    lines.push(...refresh, ...(random.chance(0.4) ? move : []), ...(random.pick(recoveries) ?? []));
    // After eight days, the replaced manager deletes the copies that have expired in its state.
    lines.push(`boot-replaced ${random.pick([1_000, 700_000_000])}`, "heal", ...refresh);
  }
  return [...lines, "heal"];
}

test("overwrites or deletes no newer copy when a replaced manager boots", async () => {
  const reached = new Set<string>();
  for (let seed = 0; seed < runs; seed += 1)
    expect(await runSeed(seed, { hasStorage: true, generate, reached })).toBeUndefined();
  const cases = ["a node avoids the replaced manager", "a node follows the replaced manager"];
  expect(cases.filter((name) => !reached.has(name))).toEqual([]);
}, 600_000);
