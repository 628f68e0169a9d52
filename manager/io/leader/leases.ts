import type { NodeId } from "../../../model/shared/id.ts";
import { times } from "../../../model/shared/limit.ts";
import { DelayTracker } from "../../../raft/core/delay-tracker.ts";

interface Lease {
  readonly until: number;
  /** The time at which the node's next heartbeat is due. Undefined before the first heartbeat. */
  readonly dueAt: number | undefined;
  readonly delays: DelayTracker;
}

/**
 * The multiplier for the adaptive heartbeat timeout. A node times out if its heartbeat is late by more than this
 * multiple of its longest recent heartbeat delay.
 */
const delayMultiplier = 4;
/** The adaptive timeout never exceeds the normal timeout multiplied by this factor. */
const maxExtensionFactor = 5;

/** Tracks each node's liveness deadline on the monotonic clock. */
export class Leases {
  readonly #leases = new Map<NodeId, Lease>();
  /**
   * A lower bound on the next expiry time. Renewing a lease does not update this value, because a renewal can only make
   * the lease expire later.
   */
  #earliestExpiry = Number.POSITIVE_INFINITY;

  /** Sets the liveness deadline of a node that has not sent a heartbeat yet. */
  renew(node: NodeId, until: number): void {
    this.#set(node, { until, dueAt: undefined, delays: new DelayTracker() });
  }

  /**
   * Records a heartbeat. The next heartbeat is due after `periodMs`. A node whose earlier heartbeats were late gets a
   * longer timeout, because a CPU-starved host sends late heartbeats but is still alive.
   */
  recordHeartbeat(node: NodeId, now: number, periodMs: number): void {
    const { dueAt, delays } = this.#leases.get(node) ?? { dueAt: undefined, delays: new DelayTracker() };
    if (dueAt !== undefined && now > dueAt) delays.add(now - dueAt, now);
    const defaultTimeoutMs = periodMs * times.heartbeatGrace;
    const adaptiveTimeoutMs = Math.min(
      periodMs + delayMultiplier * delays.getRecentDelay(now),
      defaultTimeoutMs * maxExtensionFactor,
    );
    this.#set(node, { until: now + Math.max(defaultTimeoutMs, adaptiveTimeoutMs), dueAt: now + periodMs, delays });
  }

  has(node: NodeId): boolean {
    return this.#leases.has(node);
  }

  /** The time at which `takeExpired` must be called again. */
  get next(): number {
    return this.#earliestExpiry;
  }

  /** Removes the expired leases and returns their nodes. */
  takeExpired(now: number): readonly NodeId[] {
    if (now < this.#earliestExpiry) return [];
    const expiredNodeIds: NodeId[] = [];
    this.#earliestExpiry = Number.POSITIVE_INFINITY;
    for (const [node, { until }] of this.#leases) {
      if (until <= now) expiredNodeIds.push(node);
      else this.#earliestExpiry = Math.min(this.#earliestExpiry, until);
    }
    for (const node of expiredNodeIds) this.#leases.delete(node);
    return expiredNodeIds;
  }

  /** Extends all leases after this process was stalled for `ms` and could not receive heartbeats. */
  postpone(ms: number): void {
    for (const [node, { until, dueAt, delays }] of this.#leases) {
      this.#leases.set(node, { until: until + ms, dueAt: dueAt === undefined ? undefined : dueAt + ms, delays });
    }
    this.#earliestExpiry += ms;
  }

  #set(node: NodeId, lease: Lease): void {
    this.#leases.set(node, lease);
    this.#earliestExpiry = Math.min(this.#earliestExpiry, lease.until);
  }
}
