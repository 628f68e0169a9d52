import type { Instant } from "../../base/clock.ts";

/**
 * Metadata common to all stored objects. `version` is the Raft index of the last change, and is set only when an entry
 * is applied.
 */
export interface Meta {
  readonly version: number;
  readonly createdAt: Instant;
  readonly updatedAt: Instant;
  /**
   * The Raft index of the entry that set the current spec. It is 0 until that entry is committed. If this field is
   * absent, use `version` instead.
   */
  readonly specIndex?: number;
}

export type Labels = Readonly<Record<string, string>>;

/** Returns the metadata for an object that is not yet committed. */
export function newMeta(now: Instant): Meta {
  return { version: 0, createdAt: now, updatedAt: now };
}
