import { type AssignmentItem, getItemKey } from "../../../model/task/assignment.ts";
import type { AssignmentBucket } from "../../../model/task/assignment-bucket.ts";
import { digestSharedBuckets } from "../../../worker/io/session/bucket-digests.ts";

/**
 * The part of the assignments that is the same for all workers. It is stored once per process instead of once per
 * simulated worker. A worker's digest may therefore include an item that the worker has not received yet. This is
 * acceptable, because all workers receive these items within seconds.
 */
export class SharedAssignments {
  readonly #items = new Map<string, AssignmentItem>();
  #bucketDigests: readonly AssignmentBucket[] | undefined;

  /**
   * Stores items that a worker received. If `isUpdate` is true, they replace existing items. Otherwise only missing
   * items are added.
   */
  learn(items: Iterable<AssignmentItem>, isUpdate: boolean): void {
    for (const item of items) {
      const key = getItemKey(item);
      if (!isUpdate && this.#items.has(key)) continue;
      this.#items.set(key, item);
      this.#bucketDigests = undefined;
    }
  }

  get bucketDigests(): readonly AssignmentBucket[] {
    this.#bucketDigests ??= digestSharedBuckets(new Map(this.#items));
    return this.#bucketDigests;
  }
}
