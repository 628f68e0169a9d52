import { checkAppendList } from "./append-list.ts";
import { formatOperation, getEndTime, type Operation } from "./operation.ts";
import { checkRegister } from "./register.ts";
import { searchOrder } from "./search.ts";

export type HistoryCheckResult =
  | { readonly kind: "linearizable" }
  | { readonly kind: "violation"; readonly key: string; readonly explanation: string }
  | { readonly kind: "undecided"; readonly key: string; readonly reason: string };

/**
 * Checks whether a history is linearizable. It is linearizable if the operations can be ordered so that every read
 * returns the correct value, and A precedes B whenever A finished before B started.
 *
 * Each key is checked separately. For a register or append-only list with distinct values, the check is exact and takes
 * near-linear time. Other keys need a search, which stops after `maxStates` configurations.
 */
export function checkHistory(
  operations: readonly Operation[],
  options: { readonly maxStates?: number } = {},
): HistoryCheckResult {
  const maxStates = options.maxStates ?? 200_000;
  let undecided: HistoryCheckResult | undefined;
  for (const [key, keyOperations] of Map.groupBy(operations, (operation) => operation.key)) {
    const check = selectChecker(keyOperations, maxStates);
    const fault = check(keyOperations);
    if (fault?.kind === "fault") return { kind: "violation", key, explanation: explain(key, keyOperations, check) };
    if (fault?.kind === "unknown") undecided ??= { kind: "undecided", key, reason: fault.reason };
  }
  return undecided ?? { kind: "linearizable" };
}

type Fault = { readonly kind: "fault"; readonly text: string } | { readonly kind: "unknown"; readonly reason: string };
type Checker = (operations: readonly Operation[]) => Fault | undefined;

/** Selects the fastest algorithm for a key, based on the values written to it. */
function selectChecker(operations: readonly Operation[], maxStates: number): Checker {
  const written = operations.filter(({ kind }) => kind !== "read");
  const values = new Set(written.map(({ value }) => value));
  const distinct = values.size === written.length && !values.has("");
  if (distinct && written.every(({ kind }) => kind === "write")) return wrapExactChecker(checkRegister);
  const plain = written.every(({ kind, value }) => kind === "append" && !value.includes(","));
  if (distinct && plain) return wrapExactChecker(checkAppendList);
  return (subset) => {
    const result = searchOrder(subset, { maxStates });
    if (result === "violation") return { kind: "fault", text: "an exhaustive search found no valid order" };
    return result === "undecided"
      ? { kind: "unknown", reason: `search aborted after ${maxStates} configurations` }
      : undefined;
  };
}

function wrapExactChecker(check: (operations: readonly Operation[]) => string | undefined): Checker {
  return (operations) => {
    // Ignore reads without a response, because they say nothing about the state.
    const text = check(operations.filter((item) => item.kind !== "read" || item.return !== undefined));
    return text === undefined ? undefined : { kind: "fault", text };
  };
}

const shownOperations = 12;

/**
 * Explains why a history is invalid. The text shows the first invalid operation, the reason, and the preceding
 * operations.
 */
function explain(key: string, operations: readonly Operation[], check: Checker): string {
  const ended = operations
    .filter((item) => item.return !== undefined)
    .sort((left, right) => getEndTime(left) - getEndTime(right) || left.call - right.call);
  // Use a binary search to find the shortest invalid prefix of the history. This works because all longer prefixes are
  // invalid too.
  let low = 1;
  let high = ended.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (check(getPrefix(operations, ended.slice(0, middle)))?.kind === "fault") high = middle;
    else low = middle + 1;
  }
  const failing = getPrefix(operations, ended.slice(0, low));
  const fault = check(failing);
  const shown = failing.toSorted((left, right) => left.call - right.call).slice(-shownOperations);
  return [
    `key ${key}: no order of the operations has a place for (${ended
      .slice(low - 1, low)
      .map(formatOperation)
      .join()})`,
    `because ${fault?.kind === "fault" ? fault.text : "of all that follows"}`,
    `the shortest failing prefix has ${failing.length} operations and ends with:`,
    ...shown.map((item) => `  ${formatOperation(item)}`),
  ].join("\n");
}

/**
 * Returns the history up to the end of the last operation in `ended`. Operations that are still running at that time
 * get an unknown outcome.
 */
function getPrefix(operations: readonly Operation[], ended: readonly Operation[]): readonly Operation[] {
  const finished = new Set(ended);
  const now = ended.reduce((latest, item) => Math.max(latest, getEndTime(item)), Number.NEGATIVE_INFINITY);
  return operations
    .filter(({ call }) => call <= now)
    .map((item) => (finished.has(item) ? item : { ...item, return: undefined }));
}
