import { type AssignmentItem, type Assignments, getItemKey } from "../model/task/assignment.ts";
import { getBucket } from "../model/task/assignment-bucket.ts";

/** A parsed assignment message from the leader. */
export interface AssignmentPart {
  readonly complete: boolean;
  readonly last: boolean;
  /**
   * The buckets (groups of assignments) that are already up to date on this node. The leader does not send the items in
   * these buckets.
   */
  readonly kept: readonly string[];
  /** Set if the secrets or configs of the assigned tasks will be sent in later messages. */
  readonly payloadsFollow?: boolean;
  /** The changes to apply, in order. If several changes have the same key, the last change takes effect. */
  readonly steps: readonly AssignmentStep[];
}

export interface AssignmentStep {
  readonly put: readonly AssignmentItem[];
  readonly drop: readonly string[];
}

/**
 * Reassembles the assignment updates that the leader sends in one session. An update is either a complete set or a
 * delta. It may be split into several messages, and takes effect only when its last message has arrived.
 */
export class AssignmentReader {
  /**
   * The assignments that the worker reported to the leader when this session began. They may differ from the current
   * assignments, because the previous leader may have sent more changes since then. The field is cleared when the
   * leader's first complete set of assignments has arrived.
   */
  #reportedAssignments: Assignments | undefined;
  #isComplete = false;
  #keptBuckets = new Set<string>();
  #steps: AssignmentStep[] = [];

  constructor(reported: Assignments = new Map()) {
    this.#reportedAssignments = reported;
  }

  /** Processes one message. Returns the resulting assignments, or undefined if more messages are expected. */
  read(current: Assignments, part: AssignmentPart): Assignments | undefined {
    for (const name of part.kept) this.#keptBuckets.add(name);
    this.#steps.push(...part.steps);
    this.#isComplete = part.complete;
    if (!part.last) return undefined;
    const next = this.#applySteps(part.complete ? this.#takeKeptItems(current) : current);
    this.#steps = [];
    return next;
  }

  /**
   * Returns the current assignments plus the items that were received during an interrupted transfer. The worker
   * reports the result in its next session, so that the leader can resume the transfer. The items from the interrupted
   * transfer take effect only if the leader confirms their digests.
   */
  withPartiallyReceivedItems(current: Assignments): Assignments {
    const before = this.#reportedAssignments ?? current;
    if (this.#steps.length === 0) return before;
    // When the leader sends all assignments, each bucket is replaced as a whole. So drop the old items of any bucket
    // for which new items have arrived. Otherwise the bucket's digest would not match the leader's digest.
    const replacedBuckets = new Set(this.#isComplete ? this.#steps.flatMap(({ put }) => put.map(getBucket)) : []);
    return this.#applySteps([...before].filter(([, item]) => !replacedBuckets.has(getBucket(item))));
  }

  #applySteps(before: Iterable<readonly [string, AssignmentItem]>): Assignments {
    const next = new Map(before);
    for (const { put, drop } of this.#steps) {
      for (const key of drop) next.delete(key);
      for (const item of put) next.set(getItemKey(item), item);
    }
    return next;
  }

  #takeKeptItems(current: Assignments): readonly (readonly [string, AssignmentItem])[] {
    const [reported, kept] = [this.#reportedAssignments ?? current, this.#keptBuckets];
    [this.#reportedAssignments, this.#keptBuckets] = [undefined, new Set()];
    return [...reported].filter(([, item]) => kept.has(getBucket(item) ?? ""));
  }
}
