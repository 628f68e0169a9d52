import type { NodeId } from "../../../model/shared/id.ts";

export interface ReconnectGraceTimes {
  readonly now: number;
  /** The minimum time before a missing node is marked down. */
  readonly timeoutMs: number;
  /** Missing nodes are marked down only after this much time has passed without any node reconnecting. */
  readonly quietMs: number;
  /**
   * The value that is used instead of `quietMs` while many nodes are missing. The nodes are then more likely to be slow
   * than down. After each reconnect, the heartbeat timeouts of connected nodes are also suspended for this long.
   */
  readonly graceMs: number;
  /** After this time, all missing nodes are marked down unconditionally. */
  readonly timeoutMsMax: number;
}

/**
 * Tracks the nodes that have not reconnected after a leader change. A leader needs time to accept thousands of
 * sessions, so a missing node may just be waiting for its session. The leader therefore waits until no more nodes are
 * reconnecting before it marks the missing nodes as down.
 */
export class ReconnectGrace {
  readonly #missingNodes: Set<NodeId>;
  /** If more nodes than this are missing, assume that they are late rather than down. */
  readonly #maxPlausibleFailures: number;
  readonly #quietMs: number;
  readonly #graceMs: number;
  #suppressExpiryUntil = Number.NEGATIVE_INFINITY;
  #endsAt: number;
  #hardDeadline: number;

  constructor(
    nodes: Iterable<NodeId>,
    { now, timeoutMs, quietMs, graceMs, timeoutMsMax: maxTimeoutMs }: ReconnectGraceTimes,
  ) {
    this.#missingNodes = new Set(nodes);
    this.#maxPlausibleFailures = Math.max(minPlausibleFailures, this.#missingNodes.size / 2);
    this.#quietMs = quietMs;
    this.#graceMs = graceMs;
    this.#endsAt = now + timeoutMs;
    this.#hardDeadline = now + Math.max(timeoutMs, maxTimeoutMs);
  }

  /** Records a heartbeat from the node. */
  markReconnected(node: NodeId, now: number): void {
    if (!this.#missingNodes.delete(node)) return;
    this.#suppressExpiryUntil = now + this.#graceMs;
    this.#extendGrace(now);
  }

  /**
   * Missed heartbeats are ignored until this time, because the leader processes heartbeats late while it is busy with
   * reconnecting nodes.
   */
  get suppressExpiryUntil(): number {
    return this.#suppressExpiryUntil;
  }

  /** Extends the grace period, because an overloaded process may not have processed a node's reconnect yet. */
  markBusy(now: number): void {
    this.#extendGrace(now);
  }

  /** The time at which `takeMissing` must be called again. */
  get next(): number {
    return this.#missingNodes.size === 0 ? Number.POSITIVE_INFINITY : this.#endsAt;
  }

  /**
   * Returns the nodes to mark as down. The list is empty during the grace period. Afterwards it contains all missing
   * nodes.
   */
  takeMissing(now: number): readonly NodeId[] {
    if (now < this.next) return [];
    const missingNodeIds = [...this.#missingNodes];
    this.#missingNodes.clear();
    return missingNodeIds;
  }

  /** Extends the grace period after this process was stalled for `ms` and could not receive heartbeats. */
  postpone(ms: number): void {
    this.#endsAt += ms;
    this.#hardDeadline += ms;
  }

  #extendGrace(now: number): void {
    const quietMs = this.#missingNodes.size > this.#maxPlausibleFailures ? this.#graceMs : this.#quietMs;
    this.#endsAt = Math.min(Math.max(this.#endsAt, now + quietMs), this.#hardDeadline);
  }
}

/** Even in a small cluster, this many nodes can plausibly fail at once. */
const minPlausibleFailures = 10;
