import { getEntryBytes } from "../../core/entry.ts";
import type { Entry } from "../../core/types.ts";

export interface RetentionInput {
  /** The last index that the newest snapshot covers. */
  readonly snapshotIndex: number;
  /**
   * The number of entries to keep at and before the snapshot index. Fewer entries are kept if they would exceed 32 MiB.
   */
  readonly keepEntries: number;
  /** At most this many bytes of entries are kept for slow members. */
  readonly keepBytes: number;
  /** The match index of each member that may still need entries. */
  readonly matches: readonly number[];
  /** The entries in memory. They extend at least to `snapshotIndex`. */
  readonly entries: readonly Entry[];
}

/**
 * Returns the index up to which the log can be compacted. Up to `keepBytes` of entries are kept for members that are
 * slow but reachable. A member that needs more than that receives a snapshot instead, which is cheaper, so no entries
 * are kept for it.
 */
export function getCompactionIndex(input: RetentionInput): number {
  const { snapshotIndex, keepEntries, keepBytes, matches } = input;
  const indexByCount = Math.max(0, snapshotIndex - keepEntries);
  const sizeLimitedResult = findLowestIndexWithin(input, { lowest: indexByCount, bytes: maxKeptBytes });
  const defaultIndex = sizeLimitedResult.isOverLimit ? sizeLimitedResult.index : indexByCount;
  const lowestRetainableIndex = findLowestIndexWithin(input, {
    lowest: Math.min(defaultIndex, ...matches),
    bytes: keepBytes,
  }).index;
  return Math.min(defaultIndex, ...matches.filter((match) => match >= lowestRetainableIndex));
}

/**
 * The size limit for `keepEntries`. Kept entries stay in memory, and 500 entries of a megabyte each would exhaust a
 * small host.
 */
const maxKeptBytes = 32 * 1024 * 1024;

/**
 * Searches backward from the snapshot index, and adds up the entry sizes. Returns the index of the first entry that no
 * longer fits into `bytes`. The search stops at `lowest` or at the start of the log.
 */
function findLowestIndexWithin(
  { snapshotIndex, entries }: RetentionInput,
  limit: { readonly lowest: number; readonly bytes: number },
): { readonly index: number; readonly isOverLimit: boolean } {
  let index = snapshotIndex;
  let bytes = 0;
  for (let at = snapshotIndex - (entries[0]?.index ?? 0); at >= 0 && index > limit.lowest; at -= 1) {
    const entry = entries[at];
    if (entry === undefined) break;
    bytes += getEntryBytes(entry);
    if (bytes > limit.bytes) return { index, isOverLimit: true };
    index = entry.index - 1;
  }
  return { index, isOverLimit: false };
}
