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

test("finishes a manual update that interrupts a deploy with two release commands", async () => {
  expect(await findStackViolation(generateStackOperations(new Random(78)), {})).toBeUndefined();
});
