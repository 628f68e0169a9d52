import { checkHistory } from "../linearizable/check-history.ts";
import type { Operation } from "../linearizable/operation.ts";
import type { History } from "./history.ts";
import type { Dump } from "./protocol.ts";

export interface CheckResult {
  readonly verdict: string;
  readonly problems: readonly string[];
}

/**
 * Checks that the client history is linearizable and consistent with the members' final state. Without a final state,
 * only the history is checked.
 */
export function verifyRun(history: History, final: Dump | undefined): CheckResult {
  if (final === undefined) return verifyHistory(history.operations);
  const values = new Map(final.values);
  const keys = new Set([...history.operations.map(({ key }) => key), ...values.keys()]);
  const call = history.now() + 1;
  const finalReads = [...keys].map((key): Operation => {
    return { client: 0, key, call, return: call + 1, kind: "read", value: "", result: values.get(key) ?? "" };
  });
  const { verdict, problems } = verifyHistory([...history.operations, ...finalReads]);
  return { verdict, problems: [...problems, ...findAppendViolations(history, values)] };
}

function verifyHistory(operations: readonly Operation[]): CheckResult {
  const verdict = checkHistory(operations);
  if (verdict.kind === "linearizable") return { verdict: "linearizable", problems: [] };
  const details =
    verdict.kind === "violation" ? `${verdict.key}: ${verdict.explanation}` : `${verdict.key}: ${verdict.reason}`;
  return { verdict: verdict.kind, problems: [`the history is not linearizable, ${details}`] };
}

/** Verifies the appends independently of the history checker, because durability is the most important guarantee. */
function findAppendViolations(history: History, values: ReadonlyMap<string, string>): readonly string[] {
  const problems: string[] = [];
  const appends = history.operations.filter(({ kind }) => kind === "append");
  for (const [key, ofKey] of Map.groupBy(appends, (append) => append.key)) {
    const items = (values.get(key) ?? "").split(",").filter((item) => item !== "");
    const seen = new Set(items);
    if (seen.size !== items.length) problems.push(`an append took effect twice in ${key}: ${items.join()}`);
    const lost = ofKey.filter((append) => append.return !== undefined && !seen.has(append.value));
    for (const { value } of lost) problems.push(`append ${value} to ${key} was acknowledged but lost`);
    const phantoms = items.filter((item) => history.refused.has(item));
    for (const phantom of phantoms) problems.push(`append ${phantom} to ${key} was rejected but took effect`);
  }
  return problems;
}
