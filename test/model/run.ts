import type { TestLeaderOptions } from "../../manager/plan/scenario/leader.ts";
import { Random } from "../../raft/test/random.ts";
import { addFaults } from "./faults/histories.ts";
import { InvariantViolation } from "./invariant.ts";
import { generateOperations } from "./operation.ts";
import { ClusterSimulation, type SimulationOptions } from "./simulation.ts";
import { generateStorageOperations } from "./storage/histories.ts";

/**
 * The three planning modes under test. The first mode is the default. The second mode plans each replica slot
 * separately. The third mode is like the second, but also computes and discards an extra plan before each cycle.
 */
const planningModes: readonly TestLeaderOptions[] = [
  {},
  { fullReconcileMaxTasks: 0 },
  { fullReconcileMaxTasks: 0, rehearse: true },
];

interface SeedOptions extends SimulationOptions {
  readonly hasFaults?: boolean;
  readonly generate?: (random: Random) => readonly string[];
}

/**
 * Runs one seed. Returns a description of the invariant violation with a minimized history, or undefined if all
 * invariants held.
 */
export async function runSeed(
  seed: number,
  { hasStorage = false, hasFaults = false, generate, ...options }: SeedOptions,
): Promise<string | undefined> {
  const random = new Random(seed);
  const operations = (generate ?? (hasStorage ? generateStorageOperations : generateOperations))(random);
  const lines = hasFaults ? addFaults(random, operations) : operations;
  const mode = { ...planningModes[seed % planningModes.length], hasStorage };
  const rule = await findViolation(lines, { ...mode, ...options });
  if (rule === undefined) return undefined;
  const short = await shrink(lines, mode, rule);
  const replay = `SEED=${seed} ${JSON.stringify(mode)}, ${lines.length} lines, shrunk to:`;
  return [(await findViolation(short, mode)) ?? rule, replay, ...short].join("\n");
}

/** Runs a history and returns the violated invariant, if any. */
export async function findViolation(lines: readonly string[], mode: SimulationOptions): Promise<string | undefined> {
  const simulation = new ClusterSimulation(mode);
  try {
    for (const line of lines) await simulation.take(line);
    await simulation.converge();
    return undefined;
  } catch (error) {
    if (error instanceof InvariantViolation) return error.message;
    // Failed assertions in the production code also count as violations.
    return error instanceof Error ? `${error.message}\n${error.stack}` : String(error);
  } finally {
    simulation.stop();
  }
}

/**
 * Minimizes a failing history by removing the lines that are not needed to reproduce the failure. Tries to remove large
 * groups of lines first, and then smaller groups.
 */
export async function shrink(
  lines: readonly string[],
  mode: SimulationOptions,
  rule: string,
  find = findViolation,
): Promise<readonly string[]> {
  let short = lines;
  let left = triesMax;
  for (let size = lines.length >> 1; size >= 1; size >>= 1) {
    for (let at = 0; at < short.length && left > 0; left -= 1) {
      const fewer = short.toSpliced(at, size);
      const other = await find(fewer, mode);
      if (other !== undefined && getKind(other) === getKind(rule)) short = fewer;
      else at += size;
    }
  }
  return short;
}

const triesMax = 400;

/** Strips names and numbers from a violation message, because they change when lines are removed. */
function getKind(rule: string): string {
  return (rule.split("\n")[0] ?? "").replace(/\b\w*\d\w*\b/g, "").replace(/\b[abcd]\b/g, "");
}
