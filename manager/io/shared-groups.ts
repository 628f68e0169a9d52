import { limits } from "../../base/limit.ts";
import { v1 } from "../../proto/rpc.ts";
import type { SharedPart } from "../assign/shared-part.ts";

/** An encoded AssignmentGroup. */
export interface SharedGroup {
  readonly bytes: Uint8Array;
  /** The number of items that the group adds or removes. */
  readonly count: number;
}

/** The difference between two versions of a shared part. */
export interface SharedDelta {
  readonly groups: readonly SharedGroup[];
  /** The keys of all items that are added or removed. */
  readonly keys: ReadonlySet<string>;
}

interface Made {
  readonly version: number;
  /** Deltas to this version, keyed by their base version. */
  readonly news: Map<number, SharedDelta | undefined>;
}

/**
 * The maximum bytes per message, unless a single item is larger. An interrupted transfer resumes after the last
 * complete message.
 */
export const partBytesMax = 256 * 1024;

const made = new WeakMap<SharedPart, Made>();

/**
 * Returns the delta from version `since` to the current version, computed once for all workers on that version. Returns
 * undefined if that version is too old.
 */
export function sharedDelta(part: SharedPart, since: number): SharedDelta | undefined {
  const known = made.get(part);
  const current: Made = known?.version === part.version ? known : { version: part.version, news: new Map() };
  if (current !== known) made.set(part, current);
  if (!current.news.has(since)) current.news.set(since, deltaOf(part, since));
  return current.news.get(since);
}

function deltaOf(part: SharedPart, since: number): SharedDelta | undefined {
  const keys = part.changedSince(since);
  return keys && { keys, groups: groupsOf(part, keys) };
}

/** Encodes the part's items with these keys. Keys without an item are encoded as removed. */
export function groupsOf(part: SharedPart, keys: Iterable<string>): readonly SharedGroup[] {
  const groups: SharedGroup[] = [];
  let [put, drop, bytes]: [{ key: string; item: Uint8Array }[], string[], number] = [[], [], 0];
  const close = (): void => {
    const count = put.length + drop.length;
    if (count > 0) groups.push({ bytes: v1.AssignmentGroup.encode({ put, drop }).finish(), count });
    [put, drop, bytes] = [[], [], 0];
  };
  for (const key of keys) {
    const item = part.get(key)?.bytes;
    const size = item?.length ?? 0;
    if (put.length + drop.length >= limits.assignmentsPerMessageMax || bytes + size > partBytesMax) close();
    if (item === undefined) drop.push(key);
    else put.push({ key, item });
    bytes += size;
  }
  close();
  return groups;
}
