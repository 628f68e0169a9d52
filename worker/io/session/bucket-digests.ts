import { digestJson, digestStrings } from "../../../base/io/digest.ts";
import type { Assignments } from "../../../model/task/assignment.ts";
import { type AssignmentBucket, getSharedBucket, hasDedicatedBucket } from "../../../model/task/assignment-bucket.ts";

/**
 * Returns the digest of each bucket (group) of shared assignments. The digests are not stored, but are recomputed from
 * the items. As a result, the leader detects a mismatch if disk corruption or an older Skein version has altered an
 * item.
 */
export function digestSharedBuckets(assignments: Assignments): readonly AssignmentBucket[] {
  const known = digestCache.get(assignments) ?? computeDigests(assignments);
  digestCache.set(assignments, known);
  return known;
}

/**
 * Returns the digests of everything that this node has already received: shared assignment buckets, tasks, secrets and
 * configs. The list is truncated to `maxInventoryLength` entries, and the leader resends the omitted items.
 */
export function buildInventory(assignments: Assignments): readonly AssignmentBucket[] {
  const dedicatedItems = [...assignments].filter(([, item]) => hasDedicatedBucket(item));
  const buckets = dedicatedItems.map(([name, item]) => ({ name, digest: digestJson(item) }));
  return [...buckets, ...digestSharedBuckets(assignments)].slice(0, maxInventoryLength);
}

/** The maximum number of digests to report. The limit ensures that the list fits into one message to the leader. */
const maxInventoryLength = 100_000;

/**
 * The digests are cached, because the worker sends the same digests to several managers while it searches for the
 * leader.
 */
const digestCache = new WeakMap<Assignments, readonly AssignmentBucket[]>();

function computeDigests(assignments: Assignments): readonly AssignmentBucket[] {
  const itemsByBucket = new Map<string, string[]>();
  for (const item of assignments.values()) {
    const name = getSharedBucket(item);
    if (name === undefined) continue;
    const bucket = itemsByBucket.get(name) ?? [];
    bucket.push(JSON.stringify(item));
    itemsByBucket.set(name, bucket);
  }
  return [...itemsByBucket].map(([name, items]) => ({ name, digest: digestStrings(items) }));
}
