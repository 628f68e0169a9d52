import { type AssignmentItem, type Assignments, getItemKey } from "../model/task/assignment.ts";
import { getBucket } from "../model/task/assignment-bucket.ts";

/** A parsed assignment message from the leader. */
export interface AssignmentPart {
  readonly complete: boolean;
  readonly last: boolean;
  /** The buckets that are already up to date on this node, and that the leader therefore omits. */
  readonly kept: readonly string[];
  /** Secrets or configs of the assigned tasks follow in later sets. */
  readonly payloadsFollow?: boolean;
  /** Applied in order. For the same key, a later step wins. */
  readonly steps: readonly AssignmentStep[];
}

export interface AssignmentStep {
  readonly put: readonly AssignmentItem[];
  readonly drop: readonly string[];
}

/**
 * Assembles the sets and deltas of one session, which arrive in parts. Nothing takes effect before its last part has
 * arrived.
 */
export class AssignmentReader {
  /**
   * The assignments that were reported to the leader when the session began. The current assignments may be newer,
   * because the session with the previous leader may still have been running. Undefined after the first complete set.
   */
  #reported: Assignments | undefined;
  #isComplete = false;
  #kept = new Set<string>();
  #steps: AssignmentStep[] = [];

  constructor(reported: Assignments = new Map()) {
    this.#reported = reported;
  }

  /** Returns the resulting assignments, or undefined if more parts are expected. */
  read(current: Assignments, part: AssignmentPart): Assignments | undefined {
    for (const name of part.kept) this.#kept.add(name);
    this.#steps.push(...part.steps);
    this.#isComplete = part.complete;
    if (!part.last) return undefined;
    const next = this.#withSteps(part.complete ? this.#takeKept(current) : current);
    this.#steps = [];
    return next;
  }

  /**
   * Returns the assignments plus the items of an unfinished set. The next session reports them to the leader, so that
   * an interrupted transfer resumes. They take effect only if that leader confirms their digests.
   */
  withPartialSet(current: Assignments): Assignments {
    const before = this.#reported ?? current;
    if (this.#steps.length === 0) return before;
    // A complete set replaces whole buckets. Older items would make the digests of those buckets mismatch.
    const replaced = new Set(this.#isComplete ? this.#steps.flatMap(({ put }) => put.map(getBucket)) : []);
    return this.#withSteps([...before].filter(([, item]) => !replaced.has(getBucket(item))));
  }

  #withSteps(before: Iterable<readonly [string, AssignmentItem]>): Assignments {
    const next = new Map(before);
    for (const { put, drop } of this.#steps) {
      for (const key of drop) next.delete(key);
      for (const item of put) next.set(getItemKey(item), item);
    }
    return next;
  }

  #takeKept(current: Assignments): readonly (readonly [string, AssignmentItem])[] {
    const [reported, kept] = [this.#reported ?? current, this.#kept];
    [this.#reported, this.#kept] = [undefined, new Set()];
    return [...reported].filter(([, item]) => kept.has(getBucket(item) ?? ""));
  }
}
