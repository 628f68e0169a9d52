import type { NodeId } from "../../../model/shared/id.ts";

/** How quickly nodes must be updated. "later" is for changes that can be delayed by a second or two. */
export type Urgency = "soon" | "later";

/**
 * Sends updates to all nodes in rounds. A round updates one batch of nodes per event loop iteration, so that a leader
 * with thousands of nodes can still serve its followers and clients. A delay after each round leaves time for other
 * work.
 */
export class Broadcast {
  readonly #listNodes: () => readonly NodeId[];
  readonly #update: (node: NodeId) => void;
  #due: { readonly timer: NodeJS.Timeout; readonly at: number } | undefined;
  #nextBatch: NodeJS.Immediate | undefined;
  /** The nodes that this round has not reached yet. */
  #remainingNodes: readonly NodeId[] = [];
  /**
   * Set if another round was requested during the current round. The extra round is needed because the nodes that were
   * already updated have missed the new change.
   */
  #queuedUrgency: Urgency | undefined;
  #roundWorkMs = 0;
  /** The time at which the last round ended, on the monotonic clock. */
  #lastRoundEndedAt = 0;

  constructor(listNodes: () => readonly NodeId[], update: (node: NodeId) => void) {
    this.#listNodes = listNodes;
    this.#update = update;
  }

  /** Schedules another round, after a delay that depends on the urgency. */
  request(urgency: Urgency): void {
    if (this.#nextBatch !== undefined) {
      if (this.#queuedUrgency !== "soon") this.#queuedUrgency = urgency;
      return;
    }
    const at = this.#lastRoundEndedAt + Math.min(this.#roundWorkMs * delayFactor[urgency], maxDelayMs);
    if (this.#due !== undefined && this.#due.at <= at) return;
    clearTimeout(this.#due?.timer);
    this.#due = { at, timer: setTimeout(() => this.#beginRound(), Math.max(0, at - performance.now())) };
  }

  stop(): void {
    clearTimeout(this.#due?.timer);
    clearImmediate(this.#nextBatch);
  }

  #beginRound(): void {
    this.#due = undefined;
    this.#remainingNodes = this.#listNodes();
    this.#roundWorkMs = 0;
    this.#sendNextBatch();
  }

  #sendNextBatch(): void {
    this.#nextBatch = undefined;
    const startedAt = performance.now();
    for (const node of this.#remainingNodes.slice(0, batchSize)) this.#update(node);
    this.#remainingNodes = this.#remainingNodes.slice(batchSize);
    const endedAt = performance.now();
    this.#roundWorkMs += endedAt - startedAt;
    if (this.#remainingNodes.length > 0) this.#nextBatch = setImmediate(() => this.#sendNextBatch());
    else this.#endRound(endedAt);
  }

  #endRound(now: number): void {
    this.#lastRoundEndedAt = now;
    const queuedUrgency = this.#queuedUrgency;
    this.#queuedUrgency = undefined;
    if (queuedUrgency !== undefined) this.request(queuedUrgency);
  }
}

/** The number of nodes to update per event loop iteration. A batch of this size takes a few milliseconds. */
const batchSize = 100;
/**
 * The delay before the next round is the last round's duration multiplied by one of these factors. The factors are
 * large because the measured duration omits most of the work: the messages are encrypted and sent after the round has
 * ended.
 */
const delayFactor = { soon: 12, later: 100 } as const;
const maxDelayMs = 2_000;
