import { expect, test } from "vitest";
import type { Random } from "../../../raft/test/random.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import { findViolation, runSeed } from "../run.ts";

/* Like ../model.test.ts, with histories in which the disks of nodes are restored from snapshots of any earlier moment. */

const seed = process.env["SEED"];
const sample = 30;
const runs = Number(process.env["RUNS"] ?? soakSize({ sample, full: 2_000 }));
const options = { hasStorage: true, generate: generateOperations };

const nodes = ["m1", "w1", "w2"];
const refresh = ["work", "wait 61000", "work", "work", "work"];
const episodes: readonly (readonly string[])[] = [
  refresh,
  refresh,
  ["admin move shop_db 1 @other", ...refresh],
  ["crash @data", "admin failover shop_db 1", "work", "heal", ...refresh],
  ["crash @data", "heal", ...refresh],
  ["wait 61000", "busy", "leader", "busy", "crash @other", "heal"],
];
const decisions = ["admin failover shop_db 1", "copy use @data", "copy use @spare"];

function generateOperations(random: Random): readonly string[] {
  const create = `admin create shop_db volume=shop_data:/data${random.chance(0.8) ? " skein.standby=1m" : ""}`;
  const lines = ["join w1", "join w2", "work", create, "work"];
  for (let restores = 1 + random.below(2); restores > 0; restores -= 1) {
    const history = Array.from({ length: 2 + random.below(3) }, () => random.pick(episodes) ?? [])
      .flat()
      // Short rounds stop in the middle of refreshes and moves.
      .flatMap((line) =>
        line === "busy" || (line === "work" && random.chance(0.3)) ? `busy ${random.below(1_000)}` : line,
      );
    for (const node of nodes) history.splice(random.below(history.length), 0, `snapshot ${node}`);
    const restored = ["@data", "@other"].filter((role) => random.chance(role === "@data" ? 0.8 : 0.3));
    const isLast = restores === 1;
    const events = isLast && random.chance(0.3) ? ["restore-manager"] : restored.map((role) => `restore-disk ${role}`);
    lines.push(...history, ...events);
    // After eight days, old copies have expired.
    lines.push(...(random.chance(0.3) ? ["wait 700000000"] : []), "heal", ...refresh, "wait 700000000", ...refresh);
    if (!isLast || random.chance(0.5)) lines.push(random.pick(decisions) ?? "", ...refresh);
  }
  return [...lines, "heal"];
}

test("overwrites or deletes no newer copy after a disk is restored", async () => {
  if (seed !== undefined) return expect(await runSeed(Number(seed), options)).toBeUndefined();
  const reached = new Set<string>();
  for (let item = 0; item < sample; item += 1) expect(await runSeed(item, { ...options, reached })).toBeUndefined();
  const cases = ["a newer copy survives", "no newer copy survives", "another node is restored", "a copy is behind"];
  expect(cases.filter((name) => !reached.has(name))).toEqual([]);
});

test.each(Array.from({ length: runs - sample }, (_, index) => sample + index))(
  "upholds all invariants with seed %i",
  async (item) => expect(await runSeed(item, options)).toBeUndefined(),
);

const settle = refresh.join("; ");
const moveAndReturn = `admin move shop_db 1 m1; ${settle}; admin move shop_db 1 w1; ${settle}`;

test.each([
  ["the source of a standby copy", "skein.standby=1m", `snapshot w1; ${settle}; restore-disk w1`],
  ["a node that the data has left and returned to", "", `snapshot w1; ${moveAndReturn}; restore-disk w1`],
  ["that node after the old copy has expired", "", `snapshot w1; ${moveAndReturn}; restore-disk w1; wait 700000000`],
])("waits for a user after a restore of %s", async (_, labels, events) => {
  const start = `join w1; availability m1 pause; work; admin create shop_db volume=shop_data:/data ${labels}`.trim();
  const history = `${start}; work; heal; ${settle}; ${events}; heal; ${settle}; wait 700000000; ${settle}`;
  const reached = new Set<string>();
  expect(await findViolation(history.split("; "), { ...options, reached })).toBeUndefined();
  expect([...reached]).toEqual(expect.arrayContaining(["a newer copy survives", "a copy is behind"]));
});
