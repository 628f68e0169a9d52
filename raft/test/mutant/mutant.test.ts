import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { soakSize } from "../soak.ts";
import { applyMutant } from "./mutant.ts";
import { mutants } from "./mutants.ts";
import { type MutantJob, runJobs, selectChecks } from "./run-checks.ts";

/**
 * Together with the scenarios and the disk checks, this many simulation seeds are enough to detect every mutant. `npm
 * run raft:mutants` tries more seeds.
 */
const seedsMax = 60;

const examined = soakSize({ sample: mutants.filter((_, index) => index % 15 === 0), full: mutants });
/**
 * The number of seeds to run against the unmodified sources. All of these seeds run, because there is no bug that would
 * end the run early.
 */
const seedsWithoutBug = soakSize({ sample: 3, full: seedsMax });

const byName = mutants.map((mutant) => [mutant.name, mutant] as const);

function readSource(file: string): string {
  return readFileSync(join(import.meta.dirname, "../..", file), "utf8");
}

test("gives every mutant a unique name", () => {
  expect(new Set(mutants.map(({ name }) => name)).size).toBe(mutants.length);
});

test.each(byName)("finds the source text that the mutant replaces: %s", (_name, mutant) => {
  const source = readSource(mutant.file);
  expect(applyMutant(mutant, source)).not.toBe(source);
});

test("throws when the text to replace is missing or ambiguous", () => {
  const mutant = { name: "m", description: "", file: "core/log.ts", find: "no such text", replace: "" };
  expect(() => applyMutant(mutant, readSource(mutant.file))).toThrow("occurs 0 times in core/log.ts");
  expect(() => applyMutant({ ...mutant, find: "this" }, readSource(mutant.file))).toThrow(/occurs \d+ times/);
});

test("detects every mutant, and finds no bug in the unmodified sources", { timeout: 600_000 }, async () => {
  const jobs = [undefined, ...examined].map((mutant): MutantJob => {
    const limits = { seeds: mutant === undefined ? seedsWithoutBug : seedsMax };
    return { mutant: mutant?.name, checks: selectChecks(mutant), limits, untilFound: true };
  });
  const results = await runJobs(jobs, { atOnce: 2, onExamined: () => undefined });
  const survivors = results.filter(({ findings }) => findings.size === 0).map(({ mutant }) => mutant);
  expect(survivors).toEqual([undefined]);
});
