import { assert } from "../assert.ts";
import { Inflights } from "./inflights.ts";

/**
 * The replication state of a member. `probe`: one append at a time, until the match index is found. `replicate`:
 * appends are pipelined. `snapshot`: no appends, because the member needs compacted entries and must receive a snapshot
 * first.
 */
export type ProgressState = "probe" | "replicate" | "snapshot";

export interface FlowLimits {
  readonly maxCount: number;
  readonly maxBytes: number;
}

/** The leader's view of one member's log. Invariant: match < next. */
export class Progress {
  match = 0;
  next: number;
  state: ProgressState = "probe";
  pendingSnapshot = 0;
  recentActive = false;
  /**
   * The time of the member's last response, in ticks of the leader's clock, or 0 if it has not responded in this term.
   */
  answeredAt = 0;
  flowPaused = false;
  learner: boolean;
  readonly inflights: Inflights;
  #sentCommit = 0;

  constructor(options: { readonly next: number; readonly learner: boolean; readonly limits: FlowLimits }) {
    this.next = options.next;
    this.learner = options.learner;
    this.inflights = new Inflights(options.limits);
  }

  becomeProbe(): void {
    // If a snapshot was delivered, start probing after the snapshot. Otherwise start after the match index.
    const from = this.state === "snapshot" ? Math.max(this.match, this.pendingSnapshot) : this.match;
    this.#enter("probe");
    this.next = from + 1;
    this.#sentCommit = Math.min(this.#sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.#enter("replicate");
    this.next = this.match + 1;
  }

  becomeSnapshot(index: number): void {
    this.#enter("snapshot");
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.#sentCommit = index;
  }

  /** Records that a message with `count` entries, starting at `next`, was sent. */
  sentEntries(count: number, bytes: number): void {
    assert(this.state !== "snapshot", "appends must not be sent during a snapshot transfer");
    if (this.state === "probe") {
      if (count > 0) this.flowPaused = true;
      return;
    }
    if (count > 0) {
      this.next += count;
      this.inflights.add(this.next - 1, bytes);
    }
    this.flowPaused = this.inflights.full;
  }

  sentCommit(commit: number): void {
    this.#sentCommit = commit;
  }

  /**
   * Returns true if sending `commit` could advance the member's commit index. This requires that both `commit` and the
   * last entry sent to the member are beyond `#sentCommit`, the commit index that was last sent.
   */
  canBumpCommit(commit: number): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.next - 1;
  }

  /** Records an acknowledgement up to `index`. Returns false if the acknowledgement is stale. */
  advanceTo(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.flowPaused = false;
    return true;
  }

  /**
   * Handles a rejected append. `rejected` is the `previousIndex` of that append. Returns false if the rejection is
   * stale.
   */
  retreatTo(rejected: number, hint: number): boolean {
    if (this.state === "replicate") {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
    } else {
      // While probing, only one append is in flight, so a rejection for any other index belongs to an older probe.
      if (this.next - 1 !== rejected) return false;
      this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
      this.flowPaused = false;
    }
    this.#sentCommit = Math.min(this.#sentCommit, this.next - 1);
    return true;
  }

  get paused(): boolean {
    return this.state === "snapshot" || this.flowPaused;
  }

  #enter(state: ProgressState): void {
    this.flowPaused = false;
    this.pendingSnapshot = 0;
    this.state = state;
    this.inflights.reset();
  }
}
