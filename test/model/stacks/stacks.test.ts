import { describe, expect, test } from "vitest";
import { Random } from "../../../raft/test/random.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import { shrink } from "../run.ts";
import { generateStackOperations, generateTakeoverOperations } from "./histories.ts";
import { findStackViolation } from "./simulation.ts";

/* Interleaves stack deploys with other operations. `SEED=n` sets the first history, and `RUNS=n` their number. */

const first = Number(process.env["SEED"] ?? 0);
const runs = Number(process.env["RUNS"] ?? soakSize({ sample: 10, full: 500 }));
const perTest = 10;
const starts = Array.from({ length: Math.ceil(runs / perTest) }, (_, index) => first + index * perTest);
const situations = [
  "deploy succeeded",
  "deploy failed",
  "deploy superseded",
  "rollback succeeded",
  "atomic rollback",
  "stop succeeded",
  "start succeeded",
  "rollback with kept settings",
  "status 403",
];

const phases = ["preparing", "stopping", "starting", "done", "undoing", "undone", "releasing"];

describe.each([
  { subject: "stack revisions", generate: generateStackOperations, expected: situations },
  {
    subject: "Compose takeovers",
    generate: generateTakeoverOperations,
    expected: phases.map((phase) => `takeover ${phase}`),
  },
])("$subject", ({ generate, expected }) => {
  test.each(starts)("uphold the invariants, starting from seed %i", async (start) => {
    const reached = new Set<string>();
    for (let seed = start; seed < start + perTest; seed += 1) {
      const lines = generate(new Random(seed));
      const rule = await findStackViolation(lines, { reached });
      if (rule !== undefined)
        expect.fail([rule, `SEED=${seed}`, ...(await shrink(lines, {}, rule, findStackViolation))].join("\n"));
    }
    if (start === 0) expect([...reached]).toEqual(expect.arrayContaining(expected));
  });
});

test.each(["3", "1 volume"])("keeps the database when the atomic deploy of version %s fails", async (version) => {
  const progress = Array.from({ length: 5 }, () => ["work", "wait 6000"]).flat();
  const lines = ["stack admin deploy 0", ...progress, `stack admin deploy ${version} atomic broken`, ...progress];
  const reached = new Set<string>();
  expect(await findStackViolation(lines, { reached })).toBeUndefined();
  expect(reached).toContain("atomic rollback after a change of the database");
});

test("keeps a database that started at its second attempt when a dependent's release command fails", async () => {
  const deployed = ["join w1", "join w2", "stack admin deploy 0", "work", "wait 6000"];
  const lines = [...deployed, "crash w1", "stack ci deploy 5 atomic prune volume broken", "busy 886353"];
  expect(await findStackViolation(lines, {})).toBeUndefined();
});

test("finishes an interrupted rollback when the deploy that has replaced it fails", async () => {
  const deploys = ["0", "3 atomic extra revert"].flatMap((version) => [
    `stack admin deploy ${version}`,
    "work",
    "wait 6000",
  ]);
  const lines = ["join w1", ...deploys, "stack admin rollback", "stack admin deploy 4 atomic revert broken"];
  expect(await findStackViolation(lines, {})).toBeUndefined();
});

test("finishes a manual update that interrupts a deploy with two release commands", async () => {
  expect(await findStackViolation(generateStackOperations(new Random(78)), {})).toBeUndefined();
});

test.each([
  ["a service is removed before an atomic deploy fails", 408],
  ["the stack is restarted while a deploy prunes a service", 298],
])("upholds the invariants when %s", async (_, seed) => {
  expect(await findStackViolation(generateStackOperations(new Random(seed)), {})).toBeUndefined();
});
