import type { Instant } from "../../base/clock.ts";

/*
 * Each refresh of a standby copy increases a counter that is stored next to the source's files, so a snapshot of the
 * node restores both together. The source stores the counter first, then the target, and then the cluster. A crash in
 * between can therefore only leave the source ahead, and a source that is behind has lost writes.
 */

/** Ordered by `decidedAt`, and then by `number`. */
export interface RefreshCount {
  /** The volume's name. */
  readonly name: string;
  /** The last decision about the copy (see `getLastDecisionTime`). A decision accepts the files, so it restarts the count. */
  readonly decidedAt: Instant;
  readonly number: number;
  /** The time of the refresh, or 0. It is only shown to users. */
  readonly at: Instant;
}

export function isBehind(count: RefreshCount, other: RefreshCount): boolean {
  return (count.decidedAt - other.decidedAt || count.number - other.number) < 0;
}

/** Returns the count as of a decision, which may be more recent than the last refresh. */
export function applyDecision(count: RefreshCount, decidedAt: Instant): RefreshCount {
  return decidedAt > count.decidedAt ? { ...count, decidedAt, number: 0 } : count;
}

/** Returns the count of a volume that has never been refreshed. */
export function createCount(name: string): RefreshCount {
  return { name, decidedAt: 0, number: 0, at: 0 };
}

/** Returns the counts that are behind a required count of the same volume. */
export function listCountsBehind(
  counts: readonly RefreshCount[],
  required: readonly RefreshCount[],
): readonly RefreshCount[] {
  return counts.filter((count) => required.some((other) => other.name === count.name && isBehind(count, other)));
}
