import { type AssignmentItem, getItemKey } from "../../../model/task/assignment.ts";
import type { AssignmentBucket } from "../../../model/task/assignment-bucket.ts";
import { digestSharedBuckets } from "../../../worker/io/session/bucket-digests.ts";

/**
 * What the workers of one process have in common, kept once for all of them, because thousands of machines would each
 * have a copy. All of them are told the same within seconds, and a worker that is still behind claims to have what the
 * others have.
 */
export class Commons {
  readonly #items = new Map<string, AssignmentItem>();
  #shelves: readonly AssignmentBucket[] | undefined;

  /**
   * Takes what one of the workers was told. With `isNews` these are changes, which replace what is known; otherwise
   * only missing items are added.
   */
  learn(items: Iterable<AssignmentItem>, isNews: boolean): void {
    for (const item of items) {
      const key = getItemKey(item);
      if (!isNews && this.#items.has(key)) continue;
      this.#items.set(key, item);
      this.#shelves = undefined;
    }
  }

  get shelves(): readonly AssignmentBucket[] {
    this.#shelves ??= digestSharedBuckets(new Map(this.#items));
    return this.#shelves;
  }
}
