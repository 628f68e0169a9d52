import { formatOperation, getEndTime, type Operation, quote } from "./operation.ts";

/**
 * Checks a register with distinct written values. Returns a description of the violation, or undefined if the history
 * is linearizable.
 *
 * A group consists of a write and the reads that saw its value. In every valid order, the operations of a group are
 * adjacent, so it is enough to order the groups. Group A must precede group B if any operation in A finished before any
 * operation in B started. The history is invalid if these constraints form a cycle.
 *
 * In any cycle, the group with the latest call must follow all other groups, and must also precede one of them. So it
 * is enough to search for two groups that must each precede the other (Gibbons and Korach, 1997).
 */
export function checkRegister(operations: readonly Operation[]): string | undefined {
  const groups = new Map<string, Group>([["", { value: "", write: undefined, members: [] }]]);
  for (const write of operations.filter(({ kind }) => kind === "write")) {
    groups.set(write.value, { value: write.value, write, members: [write] });
  }
  for (const read of operations.filter(({ kind }) => kind === "read")) {
    const group = groups.get(read.result ?? "");
    if (group === undefined) return `a read returned a value that was never written: ${formatOperation(read)}`;
    if (group.write !== undefined && getEndTime(read) < group.write.call) {
      return `a read returned a value before it was written: ${formatOperation(read)}, but ${formatOperation(group.write)}`;
    }
    group.members.push(read);
  }
  const zones = [...groups.values()].filter(hasEffect).map(toZone);
  const pair = findConflict(zones);
  return pair && explain(pair[0], pair[1]);
}

interface Group {
  readonly value: string;
  /** The write of this value. Undefined for the register's initial value. */
  readonly write: Operation | undefined;
  readonly members: Operation[];
}

/**
 * A zone is the interval between the earliest return and the latest call in a group. A group is a write and the reads
 * that saw its value. If the return comes before the call, the register must have held the value throughout the zone.
 */
interface Zone {
  readonly value: string;
  readonly firstEnd: number;
  readonly lastBegin: number;
  readonly ending: Operation | undefined;
  readonly beginning: Operation | undefined;
}

/**
 * Returns false if a write's outcome is unknown and no read returned its value. Such a write may never have happened.
 */
function hasEffect(group: Group): boolean {
  return group.write === undefined || group.write.return !== undefined || group.members.length > 1;
}

function toZone({ value, write, members }: Group): Zone {
  let ending: Operation | undefined;
  let beginning: Operation | undefined;
  for (const member of members) {
    if (ending === undefined || getEndTime(member) < getEndTime(ending)) ending = member;
    if (beginning === undefined || member.call > beginning.call) beginning = member;
  }
  // The initial value precedes every operation.
  const firstEnd = write === undefined || ending === undefined ? Number.NEGATIVE_INFINITY : getEndTime(ending);
  return { value, firstEnd, lastBegin: beginning?.call ?? Number.NEGATIVE_INFINITY, ending, beginning };
}

function findConflict(zones: readonly Zone[]): readonly [Zone, Zone] | undefined {
  const long = zones.filter(isLong).sort((left, right) => left.firstEnd - right.firstEnd);
  for (const [at, zone] of long.entries()) {
    const before = long[at - 1];
    if (before !== undefined && zone.firstEnd < before.lastBegin) return [before, zone];
  }
  for (const zone of zones.filter((item) => !isLong(item))) {
    // Find the long zone that could contain this zone. A zone is "long" if its earliest return precedes its latest
    // call. Long zones do not overlap, so the only candidate is the last long zone that starts before this zone.
    const around = lastStartingBefore(long, zone.lastBegin);
    if (around !== undefined && zone.firstEnd < around.lastBegin) return [around, zone];
  }
  return undefined;
}

function isLong(zone: Zone): boolean {
  return zone.firstEnd < zone.lastBegin;
}

function lastStartingBefore(long: readonly Zone[], time: number): Zone | undefined {
  let low = 0;
  let high = long.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((long[middle]?.firstEnd ?? 0) < time) low = middle + 1;
    else high = middle;
  }
  return long[low - 1];
}

function explain(left: Zone, right: Zone): string {
  return `${precedes(left, right)}; but ${precedes(right, left)}`;
}

function precedes(earlier: Zone, later: Zone): string {
  const after = later.beginning === undefined ? "" : formatOperation(later.beginning);
  if (earlier.firstEnd === Number.NEGATIVE_INFINITY)
    return `${quote("")} is the initial value, so it comes before (${after})`;
  const before = earlier.ending === undefined ? "" : formatOperation(earlier.ending);
  return `${quote(earlier.value)} comes before ${quote(later.value)}, because (${before}) finished before (${after}) started`;
}
