import { variables } from "../generator/scenario.ts";
import type { Difference } from "./differences.ts";
import { type StepRecord, unexpectedDifferences } from "./record.ts";

/** Describes the differences of the last record, and lists the commands that led to them. */
export function failureReport(seed: number, records: readonly StepRecord[]): string {
  const last = records.at(-1);
  if (last === undefined) throw new Error("a failure report needs a record");
  const errors = (["skein", "swarm"] as const)
    .filter((side) => last[side].output.code !== 0)
    .map((side) => `Error output of ${side}: ${last[side].output.stderr.trim()}`);
  return [
    `seed ${seed} differs from Docker Swarm after command ${records.length}: ${last.step.line}`,
    `To reproduce: sudo SEEDS=${seed} npm run test:long -- differential`,
    ...unexpectedDifferences(last).map(describeDifference),
    ...errors,
    "Commands:",
    ...Object.entries(variables).map(([name, value]) => `  ${name}='${value}'`),
    ...records.map(
      ({ step }) => `  ${step.line}  # on the ${step.node}${step.swarmLine ? `; Swarm: ${step.swarmLine}` : ""}`,
    ),
  ].join("\n");
}

export function describeDifference({ path, skein, swarm }: Difference): string {
  return `${path}\n  Skein: ${skein ?? "(absent)"}\n  Swarm: ${swarm ?? "(absent)"}`;
}
