import type { AccessLogLine } from "../../model/api/route-responses.ts";

/** A proxy may log requests slightly out of order. Entries this close to a node's newest entry are compared by value. */
const reorderWindowMs = 5_000;

interface NodePosition {
  readonly newestEnd: number;
  /** How often each entry within the window has been seen. Identical requests can occur in the same millisecond. */
  readonly counts: ReadonlyMap<string, { readonly end: number; readonly count: number }>;
}

/** Finds the new entries in overlapping responses. Each node has its own position, so their clocks may differ. */
export class AccessLogCursor {
  readonly #positions = new Map<string, NodePosition>();

  /** Returns the entries that no earlier call has received. */
  advance(entries: readonly AccessLogLine[]): readonly AccessLogLine[] {
    const added = new Set(
      [...Map.groupBy(entries, ({ NodeID }) => NodeID)].flatMap(([node, own]) => this.#advanceNode(node, own)),
    );
    return entries.filter((entry) => added.has(entry));
  }

  #advanceNode(node: string, entries: readonly AccessLogLine[]): readonly AccessLogLine[] {
    const before = this.#positions.get(node);
    const counts = new Map(before?.counts);
    const newestEnd = entries.reduce((newest, entry) => Math.max(newest, getEnd(entry)), before?.newestEnd ?? 0);

    const oldestEnd = before === undefined ? 0 : before.newestEnd - reorderWindowMs;
    const recent = entries.filter((entry) => getEnd(entry) >= oldestEnd);
    const added = [...Map.groupBy(recent, (entry) => JSON.stringify(entry))].flatMap(([key, same]) => {
      const seen = counts.get(key)?.count ?? 0;
      for (const entry of same.slice(0, 1)) counts.set(key, { end: getEnd(entry), count: Math.max(seen, same.length) });
      return same.slice(seen);
    });
    const kept = [...counts].filter(([, { end }]) => end >= newestEnd - reorderWindowMs);
    this.#positions.set(node, { newestEnd, counts: new Map(kept) });
    return added;
  }
}

function getEnd({ Time, DurationMs }: AccessLogLine): number {
  return Date.parse(Time) + DurationMs;
}
