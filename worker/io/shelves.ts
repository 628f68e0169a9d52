import { digestJson, digestStrings } from "../../base/io/digest.ts";
import type { Assignments } from "../../model/task/assignment.ts";
import { type AssignmentBucket, getSharedBucket, hasDedicatedBucket } from "../../model/task/assignment-bucket.ts";

/**
 * The shelves of these assignments, with digests. They are computed from the items themselves, not stored: if the disk
 * or an older release has altered an item, the leader can tell.
 */
export function shelvesOf(assignments: Assignments): readonly AssignmentBucket[] {
  const known = made.get(assignments) ?? reckon(assignments);
  made.set(assignments, known);
  return known;
}

/** The digests of shared buckets, tasks, secrets and configs. The leader sends again what exceeds `inventoryLengthMax`. */
export function inventoryOf(assignments: Assignments): readonly AssignmentBucket[] {
  const own = [...assignments].filter(([, item]) => hasDedicatedBucket(item));
  const buckets = own.map(([name, item]) => ({ name, digest: digestJson(item) }));
  return [...buckets, ...shelvesOf(assignments)].slice(0, inventoryLengthMax);
}

/** Keeps an inventory below the size limit of a worker's message. */
const inventoryLengthMax = 100_000;

/** Cached, because a search for the leader sends the same shelves to one manager after the other. */
const made = new WeakMap<Assignments, readonly AssignmentBucket[]>();

function reckon(assignments: Assignments): readonly AssignmentBucket[] {
  const texts = new Map<string, string[]>();
  for (const item of assignments.values()) {
    const name = getSharedBucket(item);
    if (name === undefined) continue;
    const shelf = texts.get(name) ?? [];
    shelf.push(JSON.stringify(item));
    texts.set(name, shelf);
  }
  return [...texts].map(([name, items]) => ({ name, digest: digestStrings(items) }));
}
