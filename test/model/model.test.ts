import { expect, test } from "vitest";
import { soakSize } from "../../raft/test/soak.ts";
import { tellOf } from "./run.ts";

/*
 * Random lives of clusters: the rules of rules.ts must hold after every turn, those of rest.ts once nothing more
 * happens. `SEED=n` replays one life, `RUNS=n` sets how many are tried.
 */

const seed = process.env["SEED"];
const first = Number(seed ?? 0);
const runs = seed === undefined ? Number(process.env["RUNS"] ?? soakSize({ sample: 200, full: 2_000 })) : 1;
const perTest = 25;
const starts = Array.from({ length: Math.ceil(runs / perTest) }, (_, index) => first + index * perTest);

test.each(starts)("lives from seed %i", (start) => {
  for (let one = start; one < Math.min(start + perTest, first + runs); one += 1) expect(tellOf(one)).toBe(undefined);
});
