import { readFileSync } from "node:fs";
import { type StepRecord, unexpectedDifferences } from "./compare/record.ts";
import { describeDifference } from "./compare/report.ts";

/*
 * `node test/differential/compare-dump.ts dist/differential/*.jsonl` repeats the comparison on recorded observations.
 * Use it to check changes to the normalization or to the list of deliberate differences without starting a lab.
 */

for (const file of process.argv.slice(2)) {
  const lines = readFileSync(file, "utf8")
    .split("\n")
    .filter((line) => line !== "");
  for (const [index, line] of lines.entries()) {
    const record = JSON.parse(line) as StepRecord; // The cast matches the output of run-sequence.ts.
    const differences = unexpectedDifferences(record);
    if (differences.length === 0) continue;
    console.log([`${file}:${index + 1}: ${record.step.line}`, ...differences.map(describeDifference)].join("\n"));
    process.exitCode = 1;
  }
}
