import type { AccessLogLine } from "../../model/api/route-responses.ts";

/**
 * A proxy may log requests slightly out of order, so a recent entry can be new even if its timestamp is not the latest.
 * Within this time window, duplicates are detected by comparing content instead of timestamps.
 */
const reorderWindowMs = 5_000;

interface NodePosition {
  readonly newestEnd: number;
  /**
   * The number of times that each entry in the reorder window has been seen. A count is needed because identical
   * requests can occur in the same millisecond.
   */
  readonly counts: ReadonlyMap<string, { readonly end: number; readonly count: number }>;
}

/**
 * Finds the new entries in overlapping access log responses. The position is tracked per node, because node clocks may
 * differ.
 */
export class AccessLogCursor {
  readonly #positions = new Map<string, NodePosition>();

  /** Returns the entries that were not passed to an earlier call. */
  advance(entries: readonly AccessLogLine[]): readonly AccessLogLine[] {
    const newEntries = new Set(
      [...Map.groupBy(entries, ({ NodeID }) => NodeID)].flatMap(([node, own]) => this.#advanceNode(node, own)),
    );
    return entries.filter((entry) => newEntries.has(entry));
  }

  #advanceNode(node: string, entries: readonly AccessLogLine[]): readonly AccessLogLine[] {
    const before = this.#positions.get(node);
    const counts = new Map(before?.counts);
    const newestEndTime = entries.reduce(
      (newest, entry) => Math.max(newest, getEndTime(entry)),
      before?.newestEnd ?? 0,
    );

    const windowStart = before === undefined ? 0 : before.newestEnd - reorderWindowMs;
    const recentEntries = entries.filter((entry) => getEndTime(entry) >= windowStart);
    const newEntries = [...Map.groupBy(recentEntries, (entry) => JSON.stringify(entry))].flatMap(([key, same]) => {
      const seen = counts.get(key)?.count ?? 0;
      for (const entry of same.slice(0, 1))
        counts.set(key, { end: getEndTime(entry), count: Math.max(seen, same.length) });
      return same.slice(seen);
    });
    const recentCounts = [...counts].filter(([, { end }]) => end >= newestEndTime - reorderWindowMs);
    this.#positions.set(node, { newestEnd: newestEndTime, counts: new Map(recentCounts) });
    return newEntries;
  }
}

function getEndTime({ Time, DurationMs }: AccessLogLine): number {
  return Date.parse(Time) + DurationMs;
}
