import { expect, test } from "vitest";
import type { Random } from "../../../raft/test/random.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import { runSeed } from "../run.ts";
import { addMemberFaults, generateMemberOperations, generateMemberStorageOperations } from "./histories.ts";

/* Like ../model.test.ts, for sets of members whose `ready` and `primary` checks change at random. */

const seed = process.env["SEED"];
const runs = Number(process.env["RUNS"] ?? soakSize({ sample: 30, full: 2_000 }));
const seeds = seed === undefined ? Array.from({ length: runs }, (_, index) => index) : [Number(seed)];
const timeout = 60_000 + runs * 3_000;
const situations = [
  "a member stops, and a majority remains",
  "the primary is updated last",
  "two tasks pass the primary check",
  "a primary on a down node keeps its traffic",
];

test("keeps a majority and one backend in updates, drains and reboots", { timeout }, async () => {
  const reached = new Set<string>();
  for (const item of seeds)
    expect(await runSeed(item, { generate: generateMemberOperations, reached })).toBeUndefined();
  if (seed === undefined) expect(situations.filter((situation) => !reached.has(situation))).toEqual([]);
});

test("keeps a majority in volume moves and backups", { timeout }, async () => {
  for (const item of seeds.slice(0, Math.ceil(runs / 3)))
    expect(await runSeed(item, { hasStorage: true, generate: generateMemberStorageOperations })).toBeUndefined();
});

test("withdraws members from faulty nodes without losing the majority, and brings them back", { timeout }, async () => {
  const reached = new Set<string>();
  const generate = (random: Random): readonly string[] => addMemberFaults(random, generateMemberOperations(random));
  for (const item of seeds) expect(await runSeed(item, { generate, reached })).toBeUndefined();
  const expected = [
    ...["disk full", "disk hung", "disk read-only", "packet loss"].map(
      (cause) => `a member is withdrawn because of ${cause}`,
    ),
    "a withdrawn member is fenced",
    "a member is recalled",
    "a faulty member returns",
    "a recovering member returns",
  ];
  if (seed === undefined) expect(expected.filter((situation) => !reached.has(situation))).toEqual([]);
});

test("withdraws members during volume moves and backups", { timeout }, async () => {
  const generate = (random: Random): readonly string[] =>
    addMemberFaults(random, generateMemberStorageOperations(random));
  for (const item of seeds.slice(0, Math.ceil(runs / 3)))
    expect(await runSeed(item, { hasStorage: true, generate })).toBeUndefined();
});
