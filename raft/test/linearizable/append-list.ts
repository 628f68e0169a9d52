import { endOf, type Operation, quoted, tell } from "./operation.ts";

/**
 * Checks an append-only list with distinct items. Returns a description of the violation, or undefined if the history
 * is linearizable.
 *
 * The longest read fixes the order of all appends that it saw, and the length of every other read fixes its position
 * among them. Appends that no read saw come last, or never happened if their outcome is unknown. So only one order
 * needs checking. It is invalid exactly if an operation in a later step finished before an operation in an earlier step
 * started.
 */
export function appendListFault(operations: readonly Operation[]): string | undefined {
  const appends = new Map<string, Operation>();
  for (const append of operations) if (append.kind === "append") appends.set(append.value, append);
  const reads = operations.filter(({ kind }) => kind === "read");
  const longest = reads.reduce((best, read) => (seenBy(read).length > seenBy(best).length ? read : best), noRead);
  const items = itemsOf(seenBy(longest));
  const places = new Map(items.map((item, at) => [item, 2 * at + 1]));
  const strange = items.find((item, at) => !appends.has(item) || places.get(item) !== 2 * at + 1);
  if (strange !== undefined) {
    const why = appends.has(strange) ? "appears in the list twice" : "was never appended";
    return `${quoted(strange)} ${why}: ${tell(longest)}`;
  }
  const lengths = prefixLengths(items);
  const steps: Step[] = [];
  for (const read of reads) {
    const length = seenBy(longest).startsWith(seenBy(read)) ? lengths.get(seenBy(read).length) : undefined;
    if (length === undefined) return `neither list is a prefix of the other: (${tell(read)}) and (${tell(longest)})`;
    steps.push({ operation: read, step: 2 * length });
  }
  for (const append of appends.values()) {
    const place = places.get(append.value) ?? (append.return === undefined ? undefined : 2 * items.length + 1);
    if (place !== undefined) steps.push({ operation: append, step: place });
  }
  return orderFault(steps);
}

interface Step {
  readonly operation: Operation;
  /** A read that saw n items is step 2n. Appends have the odd numbers in between. */
  readonly step: number;
}

const noRead: Operation = { client: 0, key: "", call: 0, return: 0, kind: "read", value: "", result: "" };

function orderFault(steps: readonly Step[]): string | undefined {
  const ordered = steps.toSorted(
    (left, right) => left.step - right.step || endOf(right.operation) - endOf(left.operation),
  );
  /**
   * The operation with the latest call time: `latestBefore` among earlier steps, and `latest` including the current
   * step.
   */
  let latestBefore: Step | undefined;
  let latest: Step | undefined;
  let current = -1;
  for (const each of ordered) {
    if (each.step !== current) latestBefore = latest;
    current = each.step;
    if (latestBefore !== undefined && endOf(each.operation) < latestBefore.operation.call) {
      return `the reads order (${tell(latestBefore.operation)}) before (${tell(each.operation)}), which finished before it started`;
    }
    if (latest === undefined || each.operation.call > latest.operation.call) latest = each;
  }
  return undefined;
}

function seenBy(read: Operation): string {
  return read.result ?? "";
}

function itemsOf(list: string): readonly string[] {
  return list === "" ? [] : list.split(",");
}

/** Maps the character length of each prefix of the list to its item count. */
function prefixLengths(items: readonly string[]): ReadonlyMap<number, number> {
  const lengths = new Map([[0, 0]]);
  let characters = 0;
  for (const [at, item] of items.entries()) {
    characters += item.length + (at === 0 ? 0 : 1);
    lengths.set(characters, at + 1);
  }
  return lengths;
}
