import { parseArgs } from "node:util";
import { mutants } from "./mutants.ts";
import { type MutantJob, type MutantResult, runJobs, selectChecks } from "./run-checks.ts";

/**
 * Usage: npm run raft:mutants [-- --seeds N] [-- --only WORDS]. Shows which check detects each mutant. Exits with 0
 * only if every mutant is detected and the unmodified sources pass.
 */
const { values } = parseArgs({ options: { seeds: { type: "string" }, only: { type: "string" } } });
const seeds = Number(values.seeds ?? 1_000);
const chosen = mutants.filter(({ name }) => name.includes(values.only ?? ""));
const jobs = [undefined, ...chosen].map(
  (mutant): MutantJob => ({
    mutant: mutant?.name,
    checks: selectChecks(mutant),
    limits: { seeds: mutant === undefined ? Math.min(seeds, 100) : seeds },
    untilFound: false,
  }),
);

print(`${"mutant".padEnd(54)} detected by\n`);
const results = await runJobs(jobs, { atOnce: 2, onExamined: report });
const survivors = results.filter(({ mutant, findings }) => mutant !== undefined && findings.size === 0);
const isBaselineClean = results.every(({ mutant, findings }) => mutant !== undefined || findings.size === 0);
print(`${chosen.length - survivors.length} of ${chosen.length} mutants detected, up to ${seeds} seeds\n`);
if (!isBaselineClean) print("the unmodified sources also fail, so the results above are meaningless\n");
process.exitCode = isBaselineClean && survivors.length === 0 ? 0 : 1;

function report({ mutant, findings }: MutantResult): void {
  const name = (mutant ?? "(none)").padEnd(54);
  const lines = [...findings].map(([check, { location, message }]) => `${check}, ${location}: ${message}`);
  const nothing = mutant === undefined ? "nothing, as expected" : "NOTHING";
  for (const [at, line] of (lines.length > 0 ? lines : [nothing]).entries()) {
    print(`${at === 0 ? name : " ".repeat(54)} ${line.slice(0, 130)}\n`);
  }
}

function print(text: string): void {
  process.stdout.write(text);
}
