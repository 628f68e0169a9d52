import { realClock } from "../../base/io/real.ts";
import { wait } from "../../base/io/wait.ts";
import type { Output } from "../../deploy/tools/command.ts";
import type { Difference } from "./compare/differences.ts";
import { type Observation, type StepRecord, unexpectedDifferences } from "./compare/record.ts";
import type { ProbedStep } from "./generator/sequence.ts";
import type { Side } from "./lab/side.ts";
import { runOnSwarm } from "./lab/swarm-command.ts";
import type { Twins } from "./lab/twin-lab.ts";
import { listUnreadyContainers, pendingChanges } from "./observe/convergence.ts";
import { readObjects } from "./observe/objects.ts";
import { runProbes } from "./observe/probes.ts";

/** The options for one step. The timeouts are reached only if the step fails. */
export interface StepOptions {
  readonly prefix: string;
  /** How long a cluster may take to converge. */
  readonly convergenceMs: number;
  /**
   * How long a difference may persist after both clusters have converged. Some changes, such as Swarm's gossip updates,
   * finish later and cannot be observed directly.
   */
  readonly agreementMs: number;
  /**
   * Returns true if an earlier step already reported the difference. The current step does not wait for reported
   * differences to disappear.
   */
  readonly isReported: (difference: Difference) => boolean;
}

const pollMs = 400;

/**
 * Runs a command on both clusters. Returns the observations of both clusters as soon as they match, or after a timeout.
 */
export async function runStep({ skein, swarm }: Twins, step: ProbedStep, options: StepOptions): Promise<StepRecord> {
  const outputs = {
    skein: skein.run(step.node, step.line),
    swarm: runOnSwarm((line) => swarm.run(step.node, line), step.swarmLine ?? step.line),
  };
  const observeBoth = async (): Promise<StepRecord> => {
    const observeSide = async (side: Side) => observe(side, step, await outputs[side.name], options);
    const both = await Promise.all([observeSide(skein), observeSide(swarm)]);
    return { step, skein: both[0], swarm: both[1] };
  };
  let record = await observeBoth();
  const deadline = realClock.monotonic() + options.agreementMs;
  for (let isLate = false; ; record = await observeBoth()) {
    const differences = unexpectedDifferences(record).filter((difference) => !options.isReported(difference));
    // Stop polling if waiting cannot resolve the difference: either the command returned different results in the two
    // clusters, or a cluster has already timed out without converging.
    const isFinal = differences.some(({ path }) => /^(command|convergence):/.test(path));
    if (differences.length === 0 || isFinal || isLate) return record;
    await wait(pollMs, new AbortController().signal);
    isLate = realClock.monotonic() > deadline;
  }
}

/** Waits until the cluster has converged. After a timeout, the observation lists the pending work. */
async function observe(side: Side, step: ProbedStep, output: Output, options: StepOptions): Promise<Observation> {
  const deadline = realClock.monotonic() + options.convergenceMs;
  for (;;) {
    const isLate = realClock.monotonic() > deadline;
    const objects = await readObjects(side, options.prefix);
    const changes = pendingChanges(objects);
    if (changes.length === 0 || isLate) {
      const snapshot = { ...objects, ...(await runProbes(side, step, objects)) };
      const pending = changes.length > 0 ? changes : listUnreadyContainers(snapshot);
      if (pending.length === 0 || isLate) return { output, snapshot, pending };
    }
    await wait(pollMs, new AbortController().signal);
  }
}
