import type { Entry, Proposal } from "./types.ts";

/** Approximate per-entry overhead in messages and on disk. An estimate is good enough for the size limits. */
const entryOverheadBytes = 24;

/**
 * Returns the payload size of an entry, for checking size limits. Configuration changes and no-op entries have a size
 * of 0, so they never exceed a limit.
 */
export function getPayloadBytes(entry: Proposal): number {
  return entry.kind === "normal" ? entry.data.byteLength : 0;
}

export function getEntryBytes(entry: Entry): number {
  return entryOverheadBytes + getPayloadBytes(entry);
}

export function totalEntryBytes(entries: readonly Entry[]): number {
  return entries.reduce((sum, entry) => sum + getEntryBytes(entry), 0);
}

/** Returns the total payload size of the entries. */
export function totalPayloadBytes(entries: readonly Proposal[]): number {
  return entries.reduce((sum, entry) => sum + getPayloadBytes(entry), 0);
}

export const noData = new Uint8Array(0);
