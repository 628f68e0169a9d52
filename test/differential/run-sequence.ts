import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { root } from "../runner/step.ts";
import { type StepRecord, unexpectedDifferences } from "./compare/record.ts";
import { failureReport } from "./compare/report.ts";
import { generateSequence } from "./generator/sequence.ts";
import type { Twins } from "./lab/twin-lab.ts";
import { runStep } from "./run-step.ts";

const dumpDirectory = `${root}dist/differential`;
const timeouts = { convergenceMs: 120_000, agreementMs: 60_000 };

/**
 * Runs the commands for a seed on both clusters, and writes the raw observations to `dist/differential/SEED.jsonl`.
 * Throws at the first unintentional difference, because the clusters are no longer comparable after that point.
 */
export async function runSequence(twins: Twins, seed: number): Promise<void> {
  const { prefix, steps } = generateSequence(seed);
  const dump = `${dumpDirectory}/${seed}.jsonl`;
  mkdirSync(dumpDirectory, { recursive: true });
  writeFileSync(dump, "");
  const records: StepRecord[] = [];
  for (const step of steps) {
    const record = await runStep(twins, step, { prefix, ...timeouts, isReported: () => false });
    records.push(record);
    appendFileSync(dump, `${JSON.stringify(record)}\n`);
    if (unexpectedDifferences(record).length > 0) throw new Error(failureReport(seed, records));
  }
}
