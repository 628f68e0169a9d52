import { formatOperation, getEndTime, type Operation, quote } from "./operation.ts";

/**
 * Checks an append-only list with distinct items. Returns a description of the violation, or undefined if the history
 * is linearizable.
 *
 * Only one order of operations is possible. The longest read result gives the order of the appends. Each other read is
 * placed among the appends according to the length of its result. Appends that no read has seen come last, or are
 * ignored if their outcome is unknown. The order is invalid if and only if it places an operation A after an operation
 * B, although A finished before B started.
 */
export function checkAppendList(operations: readonly Operation[]): string | undefined {
  const appends = new Map<string, Operation>();
  for (const append of operations) if (append.kind === "append") appends.set(append.value, append);
  const reads = operations.filter(({ kind }) => kind === "read");
  const longest = reads.reduce((best, read) => (getResult(read).length > getResult(best).length ? read : best), noRead);
  const items = splitItems(getResult(longest));
  const places = new Map(items.map((item, at) => [item, 2 * at + 1]));
  const invalidItem = items.find((item, at) => !appends.has(item) || places.get(item) !== 2 * at + 1);
  if (invalidItem !== undefined) {
    const reason = appends.has(invalidItem) ? "appears in the list twice" : "was never appended";
    return `${quote(invalidItem)} ${reason}: ${formatOperation(longest)}`;
  }
  const lengths = prefixLengths(items);
  const steps: Step[] = [];
  for (const read of reads) {
    const length = getResult(longest).startsWith(getResult(read)) ? lengths.get(getResult(read).length) : undefined;
    if (length === undefined)
      return `neither list is a prefix of the other: (${formatOperation(read)}) and (${formatOperation(longest)})`;
    steps.push({ operation: read, step: 2 * length });
  }
  for (const append of appends.values()) {
    const place = places.get(append.value) ?? (append.return === undefined ? undefined : 2 * items.length + 1);
    if (place !== undefined) steps.push({ operation: append, step: place });
  }
  return checkOrder(steps);
}

interface Step {
  readonly operation: Operation;
  /**
   * The operation's position in the only possible order. A read that saw n items is at position 2n, and appends are at
   * the odd positions between the reads.
   */
  readonly step: number;
}

const noRead: Operation = { client: 0, key: "", call: 0, return: 0, kind: "read", value: "", result: "" };

function checkOrder(steps: readonly Step[]): string | undefined {
  const ordered = steps.toSorted(
    (left, right) => left.step - right.step || getEndTime(right.operation) - getEndTime(left.operation),
  );
  /**
   * Track the operation that started last. `latestBefore` covers only the earlier steps, and `latest` also covers the
   * current step.
   */
  let latestBefore: Step | undefined;
  let latest: Step | undefined;
  let current = -1;
  for (const item of ordered) {
    if (item.step !== current) latestBefore = latest;
    current = item.step;
    if (latestBefore !== undefined && getEndTime(item.operation) < latestBefore.operation.call) {
      return `the reads order (${formatOperation(latestBefore.operation)}) before (${formatOperation(item.operation)}), which finished before it started`;
    }
    if (latest === undefined || item.operation.call > latest.operation.call) latest = item;
  }
  return undefined;
}

function getResult(read: Operation): string {
  return read.result ?? "";
}

function splitItems(list: string): readonly string[] {
  return list === "" ? [] : list.split(",");
}

/** Maps the length in characters of each list prefix to the number of items in that prefix. */
function prefixLengths(items: readonly string[]): ReadonlyMap<number, number> {
  const lengths = new Map([[0, 0]]);
  let characters = 0;
  for (const [at, item] of items.entries()) {
    characters += item.length + (at === 0 ? 0 : 1);
    lengths.set(characters, at + 1);
  }
  return lengths;
}
