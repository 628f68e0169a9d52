import type { Output } from "../../../deploy/tools/command.ts";
import type { ProbedStep } from "../generator/sequence.ts";
import type { SideName } from "../lab/side.ts";
import type { Snapshot } from "../observe/snapshot.ts";
import { isDeliberate } from "./deliberate.ts";
import { type Difference, findDifferences } from "./differences.ts";
import { toComparableFields } from "./fields.ts";

export interface Observation {
  readonly output: Output;
  readonly snapshot: Snapshot;
  /** The changes that were still in progress when the cluster was observed. */
  readonly pending: readonly string[];
}

/** The raw observations of the Skein cluster and the Swarm cluster after one command. */
export interface StepRecord extends Readonly<Record<SideName, Observation>> {
  readonly step: ProbedStep;
}

/** Returns the unintentional differences. A cluster that has not converged is also reported as a difference. */
export function unexpectedDifferences({ step, skein, swarm }: StepRecord): readonly Difference[] {
  const differences = findDifferences(
    toComparableFields(step, skein.output, skein.snapshot),
    toComparableFields(step, swarm.output, swarm.snapshot),
  ).filter((difference) => !isDeliberate(difference, step));
  if (skein.pending.length + swarm.pending.length === 0) return differences;
  return [
    { path: "convergence: pending", skein: skein.pending.join("; "), swarm: swarm.pending.join("; ") },
    ...differences,
  ];
}
