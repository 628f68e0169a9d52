/** A time later than any other that is still safe to use in arithmetic. */
const always = Number.MAX_SAFE_INTEGER;
const never = Number.MIN_SAFE_INTEGER;

/**
 * The leader lease. A member that responds to a heartbeat promises not to vote for another candidate for one election
 * timeout after receiving it. The leader measures from the send time, which is earlier, and for less than an election
 * timeout, so no other leader can exist during the lease. Times are in ticks of the leader's clock.
 */
export class Lease {
  /** When each heartbeat round was sent, oldest first. */
  readonly #sentAt = new Map<number, number>();
  readonly #promisedAt = new Map<number, number>();
  #isRevoked = false;

  /**
   * Records that the heartbeat round `mark` was sent at `now`, and drops rounds that were sent before `forgetBefore`.
   */
  recordHeartbeat(mark: number, now: number, dropBefore: number): void {
    for (const [old, at] of this.#sentAt) {
      if (at >= dropBefore) break;
      this.#sentAt.delete(old);
    }
    this.#sentAt.set(mark, now);
  }

  /** Records a member's promise in its response to the heartbeat round `mark`. */
  recordPromise(member: number, mark: number): void {
    const at = this.#sentAt.get(mark);
    if (at !== undefined && at > this.promisedAt(member)) this.#promisedAt.set(member, at);
  }

  /**
   * Revokes the lease after TimeoutNow, because members vote for the transfer target despite their promises, however
   * late it campaigns.
   */
  revoke(): void {
    this.#isRevoked = true;
  }

  /** Returns the start time of the member's promise. */
  promisedAt(member: number): number {
    return this.#isRevoked ? never : (this.#promisedAt.get(member) ?? never);
  }

  /** The start time of the leader's own promise. A leader always steps down before it votes for another member. */
  get ownPromiseAt(): number {
    return this.#isRevoked ? never : always;
  }
}
