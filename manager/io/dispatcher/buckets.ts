import { assertPresent } from "../../../base/assert.ts";
import { digestStrings } from "../../../base/io/digest.ts";
import { type AssignmentBucket, getSharedBucket } from "../../../model/task/assignment-bucket.ts";
import type { SharedPart } from "../../assign/shared-part.ts";
import { encodeGroups, type SharedGroup } from "./shared-groups.ts";

/**
 * Returns the current buckets of a set of shared assignments. The caller must read the buckets before the assignments
 * change again.
 */
export function getBuckets(part: SharedPart): Iterable<SharedBucket> {
  const bucketIndex = indexes.get(part) ?? new BucketIndex(part);
  indexes.set(part, bucketIndex);
  return bucketIndex.current();
}

const indexes = new WeakMap<SharedPart, BucketIndex>();

/**
 * Groups one set of shared assignments into buckets. Each call processes only the items that changed since the previous
 * call.
 */
class BucketIndex {
  readonly #part: SharedPart;
  readonly #buckets = new Map<string, SharedBucket>();
  #version = 0;

  constructor(part: SharedPart) {
    this.#part = part;
  }

  current(): Iterable<SharedBucket> {
    const changed = this.#part.changedSince(this.#version);
    this.#version = this.#part.version;
    if (changed === undefined) this.#buckets.clear();
    for (const key of changed ?? this.#part.keys()) this.#assignToBucket(key);
    return this.#buckets.values();
  }

  #assignToBucket(key: string): void {
    const item = this.#part.get(key)?.item;
    if (item === undefined) {
      for (const [name, bucket] of this.#buckets) if (bucket.drop(key)) this.#buckets.delete(name);
      return;
    }
    const name = assertPresent(getSharedBucket(item), "the bucket of a shared assignment");
    const entry = this.#buckets.get(name) ?? new SharedBucket(name, this.#part);
    entry.put(key);
    this.#buckets.set(name, entry);
  }
}

/**
 * One bucket of shared assignments. Its digest and encoded items are computed on first use, and reused for all workers.
 */
class SharedBucket implements AssignmentBucket {
  readonly name: string;
  readonly #part: SharedPart;
  readonly #keys = new Set<string>();
  #digest: string | undefined;
  #groups: readonly SharedGroup[] | undefined;

  constructor(name: string, part: SharedPart) {
    this.name = name;
    this.#part = part;
  }

  get digest(): string {
    this.#digest ??= digestStrings(
      [...this.#keys].map((key) => assertPresent(this.#part.get(key), "an assignment in the bucket").text),
    );
    return this.#digest;
  }

  /** All items in the bucket, encoded. */
  get groups(): readonly SharedGroup[] {
    this.#groups ??= encodeGroups(this.#part, this.#keys);
    return this.#groups;
  }

  /** Called for an item that is new or has changed. */
  put(key: string): void {
    this.#keys.add(key);
    this.#invalidate();
  }

  /** Removes an item. Returns true if the bucket is now empty. */
  drop(key: string): boolean {
    if (this.#keys.delete(key)) this.#invalidate();
    return this.#keys.size === 0;
  }

  #invalidate(): void {
    this.#digest = undefined;
    this.#groups = undefined;
  }
}
