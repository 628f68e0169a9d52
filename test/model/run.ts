import type { WorldOptions } from "../../manager/plan/scenario/world.ts";
import { Random } from "../../raft/test/random.ts";
import { BrokenRule } from "./broken.ts";
import { Life } from "./life.ts";
import { operationsOf } from "./operation.ts";

/** The planning modes: normal, per slot, and per slot with a discarded plan before each cycle. */
const manners: readonly WorldOptions[] = [{}, { wholeMax: 0 }, { wholeMax: 0, rehearse: true }];

/**
 * Runs a seed and describes any invariant violation, with a shrunk history. Returns undefined if all invariants held.
 */
export function tellOf(seed: number): string | undefined {
  const lines = operationsOf(new Random(seed));
  const manner = manners[seed % manners.length] ?? {};
  const rule = brokenIn(lines, manner);
  if (rule === undefined) return undefined;
  const short = shrunk(lines, manner, rule);
  const replay = `SEED=${seed} ${JSON.stringify(manner)}, ${lines.length} lines, shrunk to:`;
  return [brokenIn(short, manner) ?? rule, replay, ...short].join("\n");
}

/** Runs a history and returns the violated invariant, if any. */
function brokenIn(lines: readonly string[], manner: WorldOptions): string | undefined {
  const life = new Life(manner);
  try {
    for (const line of lines) life.take(line);
    life.comeToRest();
    return undefined;
  } catch (error) {
    if (error instanceof BrokenRule) return error.message;
    // Failed assertions in the production code also count as violations.
    return error instanceof Error ? `${error.message}\n${error.stack}` : String(error);
  }
}

/** Removes the lines that the failure does not need, in chunks of decreasing size. */
function shrunk(lines: readonly string[], manner: WorldOptions, rule: string): readonly string[] {
  let short = lines;
  let left = triesMax;
  for (let size = lines.length >> 1; size >= 1; size >>= 1) {
    for (let at = 0; at < short.length && left > 0; left -= 1) {
      const fewer = short.toSpliced(at, size);
      const other = brokenIn(fewer, manner);
      if (other !== undefined && kindOf(other) === kindOf(rule)) short = fewer;
      else at += size;
    }
  }
  return short;
}

const triesMax = 400;

/** Strips names and numbers from a violation message, because they change when lines are removed. */
function kindOf(rule: string): string {
  return (rule.split("\n")[0] ?? "").replace(/\b\w*\d\w*\b/g, "").replace(/\b[abcd]\b/g, "");
}
