import type { NodeId } from "../../../base/id.ts";

export interface ReconnectGraceTimes {
  readonly now: number;
  /** The minimum time before a missing node is marked down. */
  readonly timeoutMs: number;
  /** No node is marked down until this long after the latest reconnect. */
  readonly quietMs: number;
  /**
   * Replaces `quietMs` while many nodes are missing, because they are then probably slow to reconnect rather than down.
   * Heartbeat timeouts of connected nodes are also suspended for this long after each reconnect.
   */
  readonly graceMs: number;
  /** After this time, all missing nodes are marked down unconditionally. */
  readonly timeoutMsMax: number;
}

/**
 * Tracks the nodes that have not reconnected after a leader change. A leader needs time to accept thousands of
 * sessions, and a node that is waiting to be accepted is not down. Missing nodes are therefore marked down only once no
 * more nodes are reconnecting.
 */
export class ReconnectGrace {
  readonly #missing: Set<NodeId>;
  /** If more nodes than this are missing, assume that they are late rather than down. */
  readonly #plausibleFailuresMax: number;
  readonly #quietMs: number;
  readonly #graceMs: number;
  #suppressExpiryUntil = Number.NEGATIVE_INFINITY;
  #end: number;
  #latestEnd: number;

  constructor(nodes: Iterable<NodeId>, { now, timeoutMs, quietMs, graceMs, timeoutMsMax }: ReconnectGraceTimes) {
    this.#missing = new Set(nodes);
    this.#plausibleFailuresMax = Math.max(plausibleFailures, this.#missing.size / 2);
    this.#quietMs = quietMs;
    this.#graceMs = graceMs;
    this.#end = now + timeoutMs;
    this.#latestEnd = now + Math.max(timeoutMs, timeoutMsMax);
  }

  /** Records a heartbeat from the node. */
  markReconnected(node: NodeId, now: number): void {
    if (!this.#missing.delete(node)) return;
    this.#suppressExpiryUntil = now + this.#graceMs;
    this.#extend(now);
  }

  /** Missing heartbeats are ignored until this time, because heartbeats queue behind reconnecting nodes. */
  get suppressExpiryUntil(): number {
    return this.#suppressExpiryUntil;
  }

  /** Extends the grace period, because an overloaded process may not have processed a node's reconnect yet. */
  markBusy(now: number): void {
    this.#extend(now);
  }

  /** When to call `takeMissing` again. */
  get next(): number {
    return this.#missing.size === 0 ? Number.POSITIVE_INFINITY : this.#end;
  }

  /** Returns the nodes to mark as down: none during the grace period, then all missing nodes. */
  takeMissing(now: number): readonly NodeId[] {
    if (now < this.next) return [];
    const missing = [...this.#missing];
    this.#missing.clear();
    return missing;
  }

  /** Extends the grace period after this process was stalled for `ms` and could not receive heartbeats. */
  postpone(ms: number): void {
    this.#end += ms;
    this.#latestEnd += ms;
  }

  #extend(now: number): void {
    const quietMs = this.#missing.size > this.#plausibleFailuresMax ? this.#graceMs : this.#quietMs;
    this.#end = Math.min(Math.max(this.#end, now + quietMs), this.#latestEnd);
  }
}

/** Even in a small cluster, this many nodes can plausibly fail at once. */
const plausibleFailures = 10;
