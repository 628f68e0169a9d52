/** A timestamp that is later than any real time, but is still safe to use in arithmetic. */
const farFuture = Number.MAX_SAFE_INTEGER;
const farPast = Number.MIN_SAFE_INTEGER;

/**
 * The leader lease, during which no other leader can be elected. When a member responds to a heartbeat, it promises not
 * to vote for another candidate for one election timeout after receiving that heartbeat. The lease starts earlier, when
 * the leader sends the heartbeat, and is shorter than an election timeout. The lease therefore always expires before
 * the promises do. Times are in ticks of the leader's clock.
 */
export class Lease {
  /** The send time of each heartbeat round, oldest first. */
  readonly #sentAt = new Map<number, number>();
  readonly #promisedAt = new Map<number, number>();
  #isRevoked = false;

  /**
   * Records that the heartbeat round with the number `mark` was sent at `now`. Discards the rounds that were sent
   * before `dropBefore`.
   */
  recordHeartbeat(mark: number, now: number, dropBefore: number): void {
    for (const [old, at] of this.#sentAt) {
      if (at >= dropBefore) break;
      this.#sentAt.delete(old);
    }
    this.#sentAt.set(mark, now);
  }

  /**
   * Records that a member responded to the heartbeat round with the number `mark`, and promised not to vote for another
   * candidate.
   */
  recordPromise(member: number, mark: number): void {
    const at = this.#sentAt.get(mark);
    if (at !== undefined && at > this.promisedAt(member)) this.#promisedAt.set(member, at);
  }

  /**
   * Revokes the lease. Call this when sending TimeoutNow. The lease is no longer safe after that: the transfer target
   * may campaign at any later time, and members vote for it even if they have granted a lease.
   */
  revoke(): void {
    this.#isRevoked = true;
  }

  /** Returns the start time of the member's latest promise not to vote for another candidate. */
  promisedAt(member: number): number {
    return this.#isRevoked ? farPast : (this.#promisedAt.get(member) ?? farPast);
  }

  /**
   * The start time of the leader's own promise not to vote for another candidate. Unlike a follower's promise, it never
   * expires, because a leader always steps down before voting for another member.
   */
  get ownPromiseAt(): number {
    return this.#isRevoked ? farPast : farFuture;
  }
}
