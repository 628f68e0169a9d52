import { expect, test } from "vitest";
import { type Outcome, runSteps } from "./step.ts";
import { summarize } from "./summary.ts";

function outcome(name: string, fields: Partial<Outcome> = {}): Outcome {
  const step = { name, what: "", command: [] };
  return { step, kind: "passed", seconds: 1, note: "", failures: [], files: [], ...fields };
}

const skips = [
  outcome("lint"),
  outcome("", { step: { name: "proxy", what: "", command: [], omittedFiles: ["b.test.ts"] } }),
  outcome("unit", { files: [{ file: "a.test.ts", seconds: 1, skipped: ["needs root"] }] }),
  outcome("e2e", { kind: "not run", note: "needs Linux" }),
];

test("outside CI, reports all omissions in one line without failing the run", () => {
  const { text, exitCode } = summarize(skips, { isCi: false, seconds: 60, lacks: ["root", "haproxy"] });
  expect(text).toContain(
    "\nLeft out: e2e; b.test.ts; 1 of the tests in a.test.ts. Missing on this host: root, haproxy.\n",
  );
  expect(text).toMatch(/\n3 passed, 0 failed, 1 skipped$/);
  expect(exitCode).toBe(0);
});

test("fails in CI when a test or a step is skipped", () => {
  const { text, exitCode } = summarize(skips, { isCi: true, seconds: 60 });
  expect(text).toContain("\n1 passed, 3 failed, 0 skipped\n");
  expect(text).toMatch(/── failures\nb.test.ts\n.*a.test.ts > needs root\n/s);
  expect(text).toContain("not run: needs Linux");
  expect(exitCode).toBe(1);
});

test("repeats the output of a failed static check, but not of a check that passed", async () => {
  const steps = [
    { name: "types", what: "", command: ["sh", "-c", "echo a.ts: wrong type; exit 1"] },
    { name: "lint", what: "", command: ["echo", "no errors"] },
  ];
  const { text } = summarize(await runSteps(steps, 2), { isCi: false, seconds: 60 });
  expect(text).toMatch(/── failures\ntypes\n +a.ts: wrong type$/);
});

test("lists test files from all steps, slowest first", () => {
  const outcomes = [2, 30].map((seconds) => outcome("", { files: [{ file: `${seconds}.ts`, seconds, skipped: [] }] }));
  expect(summarize(outcomes, { isCi: true, seconds: 60 }).text).toContain("files\n  30.0 s  30.ts\n   2.0 s  2.ts\n");
});
