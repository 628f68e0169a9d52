import { expect, test } from "vitest";
import type { Outcome } from "./step.ts";
import { summarize } from "./summary.ts";

function outcome(name: string, fields: Partial<Outcome> = {}): Outcome {
  const step = { name, what: "", command: [] };
  return { step, kind: "passed", seconds: 1, note: "", failures: [], files: [], ...fields };
}

const skips = [
  outcome("lint"),
  outcome("unit", { files: [{ file: "a.test.ts", seconds: 1, skipped: ["needs root"] }] }),
  outcome("e2e", { kind: "not run", note: "needs Linux" }),
];

test("outside CI, lists skipped tests and steps without failing the run", () => {
  const { text, exitCode } = summarize(skips, { isCi: false, seconds: 60 });
  expect(text).toContain("── skipped tests\na.test.ts > needs root\n");
  expect(text).toMatch(/\n2 passed, 0 failed, 1 skipped$/);
  expect(exitCode).toBe(0);
});

test("fails in CI when a test or a step is skipped", () => {
  const { text, exitCode } = summarize(skips, { isCi: true, seconds: 60 });
  expect(text).toContain("\n1 passed, 2 failed, 0 skipped\n");
  expect(text).toContain("── failures\na.test.ts > needs root\n");
  expect(text).toContain("not run: needs Linux");
  expect(exitCode).toBe(1);
});

test("lists test files from all steps, slowest first", () => {
  const outcomes = [2, 30].map((seconds) => outcome("", { files: [{ file: `${seconds}.ts`, seconds, skipped: [] }] }));
  expect(summarize(outcomes, { isCi: true, seconds: 60 }).text).toContain("files\n  30.0 s  30.ts\n   2.0 s  2.ts\n");
});
