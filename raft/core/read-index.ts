interface PendingRead {
  readonly id: number;
  readonly sequence: number;
  readonly index: number;
}

/**
 * Pending ReadIndex requests. Each request records the current commit index. That index is safe to read once a quorum
 * has responded to a heartbeat sent after the request. Those responses confirm that this member was still the leader
 * when it received the request.
 */
export class ReadIndexTracker {
  #sequence = 0;
  #lastSequence = 0;
  #pendingReads: PendingRead[] = [];
  readonly #acknowledgedSequences = new Map<number, number>();
  #responders: ReadonlySet<number> = new Set();

  /** The members that had responded when the latest read was confirmed. Empty after `forgetResponders`. */
  get responders(): ReadonlySet<number> {
    return this.#responders;
  }

  forgetResponders(): void {
    this.#responders = new Set();
  }

  /**
   * The sequence number of the newest pending read or heartbeat round (see `mark`), or 0 if there is none. Every
   * heartbeat carries this number.
   */
  get newest(): number {
    return Math.max(this.#pendingReads.at(-1)?.sequence ?? 0, this.#lastSequence);
  }

  get waiting(): boolean {
    return this.#pendingReads.length > 0;
  }

  /**
   * Starts a new heartbeat round and returns its sequence number. A response with this number or higher proves that the
   * member received a heartbeat sent after this call.
   */
  mark(): number {
    this.#sequence += 1;
    this.#lastSequence = this.#sequence;
    return this.#lastSequence;
  }

  add(id: number, index: number): void {
    this.#sequence += 1;
    this.#pendingReads.push({ id, sequence: this.#sequence, index });
  }

  /** Records a member's response to the heartbeat that carried `sequence`. */
  acknowledge(member: number, sequence: number): void {
    this.#acknowledgedSequences.set(member, Math.max(sequence, this.acknowledgedBy(member)));
  }

  acknowledgedBy(member: number): number {
    return this.#acknowledgedSequences.get(member) ?? 0;
  }

  /** Removes and returns all reads up to `sequence`. Call this once a quorum has confirmed that sequence number. */
  takeUpTo(sequence: number): readonly { readonly id: number; readonly index: number }[] {
    const confirmedReads = this.#pendingReads.filter((read) => read.sequence <= sequence);
    if (confirmedReads.length === 0) return [];
    this.#pendingReads = this.#pendingReads.filter((read) => read.sequence > sequence);
    const members = [...this.#acknowledgedSequences.keys()];
    this.#responders = new Set(members.filter((member) => this.acknowledgedBy(member) >= sequence));
    return confirmedReads.map(({ id, index }) => ({ id, index }));
  }
}
