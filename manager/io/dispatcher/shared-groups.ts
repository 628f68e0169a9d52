import { limits } from "../../../model/shared/limit.ts";
import { v1 } from "../../../proto/rpc.ts";
import type { SharedPart } from "../../assign/shared-part.ts";

/** An encoded AssignmentGroup. */
export interface SharedGroup {
  readonly bytes: Uint8Array;
  /** The number of items that the group adds or removes. */
  readonly count: number;
}

/** The difference between two versions of a set of shared assignments. */
export interface SharedDelta {
  readonly groups: readonly SharedGroup[];
  /** The keys of all items that are added or removed. */
  readonly keys: ReadonlySet<string>;
}

interface DeltaCache {
  readonly version: number;
  /** The cached deltas to this version. The key is the version that the delta starts from. */
  readonly deltas: Map<number, SharedDelta | undefined>;
}

/**
 * The maximum bytes per message, unless a single item is larger. An interrupted transfer resumes after the last
 * complete message.
 */
export const maxGroupBytes = 256 * 1024;

const caches = new WeakMap<SharedPart, DeltaCache>();

/**
 * Returns the delta from version `since` to the current version. The delta is computed once and reused for all workers
 * on that version. Returns undefined if `since` is too old.
 */
export function getSharedDelta(part: SharedPart, since: number): SharedDelta | undefined {
  const cached = caches.get(part);
  const current: DeltaCache = cached?.version === part.version ? cached : { version: part.version, deltas: new Map() };
  if (current !== cached) caches.set(part, current);
  if (!current.deltas.has(since)) current.deltas.set(since, computeDelta(part, since));
  return current.deltas.get(since);
}

function computeDelta(part: SharedPart, since: number): SharedDelta | undefined {
  const keys = part.changedSince(since);
  return keys && { keys, groups: encodeGroups(part, keys) };
}

/** Encodes the shared assignments with these keys. A key that no longer has an item is encoded as a removal. */
export function encodeGroups(part: SharedPart, keys: Iterable<string>): readonly SharedGroup[] {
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
    if (put.length + drop.length >= limits.assignmentsPerMessageMax || bytes + size > maxGroupBytes) close();
    if (item === undefined) drop.push(key);
    else put.push({ key, item });
    bytes += size;
  }
  close();
  return groups;
}
