import { assert } from "./assert.ts";
import { toConfigState } from "./config.ts";
import { campaign, hasUnappliedChange } from "./election.ts";
import { totalPayloadBytes } from "./entry.ts";
import {
  getReadIndexForMember,
  reportSnapshot,
  reportUnreachable,
  requestLeaseRead,
  requestReadIndex,
  stepDownAndTransfer,
  tickLeader,
  transferLeadership,
} from "./leader.ts";
import { propose } from "./propose.ts";
import { appliedTo, applyChange } from "./reconfigure.ts";
import {
  becomeFollower,
  createRaftState,
  getCampaignTimeout,
  getHardState,
  getSoftState,
  isBoundByLease,
  isPromotable,
  isSoleVoter,
  type RaftState,
} from "./state.ts";
import { step } from "./step.ts";
import type { Progress } from "./tracker/progress.ts";
import {
  type ConfigChange,
  type ConfigState,
  type CoreOptions,
  type Entry,
  type HardState,
  type LogConflict,
  type Message,
  nobody,
  type Proposal,
  type ProposalResult,
  type Ready,
  type SavedState,
  type SnapshotMark,
  type SoftState,
} from "./types.ts";

/**
 * One Raft member as a deterministic state machine. Inputs are method calls, and `ready()` returns the effects as data.
 * It uses no clock, randomness, disk or network, so the same inputs always produce the same effects.
 */
export class RaftCore {
  readonly #state: RaftState;
  #sequence = 0;
  #soft: SoftState;
  #hard: HardState;
  /**
   * The votes and acknowledgements that this member sends to itself. Each message takes effect only after its Ready
   * batch has been saved to disk.
   */
  #selfMessages: { readonly sequence: number; readonly messages: readonly Message[] }[] = [];

  constructor(options: CoreOptions, saved: SavedState) {
    assert(options.leaseTicks < options.electionTicks, "leaseTicks must be less than electionTicks");
    this.#state = createRaftState(options, saved);
    this.#soft = getSoftState(this.#state);
    this.#hard = getHardState(this.#state);
  }

  /**
   * Advances the logical clock by one tick.
   *
   * `randomizedTimeout` is a new random election timeout of at least `electionTicks`. It is used only if the election
   * timer has just been reset. `now` is the monotonic time in ticks. It must include any ticks that were dropped while
   * the process was stalled.
   */
  tick(randomizedTimeout: number, now = this.#state.now + 1): void {
    const state = this.#state;
    state.now = Math.max(state.now, now);
    state.promiseElapsed += 1;
    if (state.role === "leader") {
      tickLeader(state);
      return;
    }
    state.randomizedTimeout ??= randomizedTimeout;
    state.electionElapsed += 1;
    if (state.electionElapsed < getCampaignTimeout(state, state.randomizedTimeout)) return;
    // A learner never campaigns, so it would otherwise report a failed leader forever.
    if (state.tracker.progress.get(state.id)?.learner === true) state.leader = nobody;
    if (isPromotable(state)) {
      state.electionElapsed = 0;
      // A failed pre-vote does not call `reset`, so clear the randomized timeout here to get a new value on the next
      // tick.
      state.randomizedTimeout = undefined;
      this.campaign();
    }
  }

  /**
   * Processes a message from another member. `now` is the time of receipt, in ticks. Responses from members outside the
   * configuration are rejected, because those members have left the cluster.
   */
  step(message: Message, now = this.#state.now): "stepped" | "unknown-peer" {
    this.#state.now = Math.max(this.#state.now, now);
    if (isResponse(message) && !this.#state.tracker.progress.has(message.from)) return "unknown-peer";
    if (!this.#state.hasLostEntries) step(this.#state, message);
    return "stepped";
  }

  /**
   * Starts an election immediately. Does nothing if this member is not eligible, or has granted a lease that is still
   * valid.
   */
  campaign(): void {
    if (isBoundByLease(this.#state) && !this.#state.tracker.singleton) return;
    campaign(this.#state, this.#state.options.preVote ? "pre-election" : "election");
  }

  /**
   * Raises the term by a random `count` if this member is a sole voter with learners. Call this after a start. If the
   * member's disk was restored, it would otherwise reuse a term, and its learners could not distinguish its new entries
   * from the lost entries. Returns false if the call must be repeated, because the configuration is not known yet.
   */
  skipTerms(count: number): boolean {
    const state = this.#state;
    if (hasUnappliedChange(state)) return false;
    if (state.role === "follower" && isSoleVoter(state) && state.tracker.config.learners.size > 0)
      becomeFollower(state, { term: state.term + count, leader: nobody });
    return true;
  }

  /** Appends all the proposals or none of them. */
  propose(proposals: readonly Proposal[]): ProposalResult {
    return propose(this.#state, proposals);
  }

  /**
   * Requests a read index. `id` identifies the request. Returns false and does nothing if this member is not the
   * leader.
   *
   * Normally, a quorum must confirm the read first. With the `lease` argument, that step is skipped if the leader's
   * lease is valid at `lease.now` (in ticks). The next Ready batch then contains the result.
   */
  read(id: number, lease?: { readonly lease: true; readonly now: number }): boolean {
    const state = this.#state;
    if (state.role !== "leader") return false;
    if (lease === undefined) {
      requestReadIndex(state, id);
    } else {
      state.now = Math.max(state.now, lease.now);
      requestLeaseRead(state, id);
    }
    return true;
  }

  /**
   * Returns a read index for a request that `member` sent in `term`, without contacting other members. This works only
   * if the request itself proves that this member is still the leader. If the result is undefined, call `read` instead.
   */
  readIndexFor(member: number, term: number): number | undefined {
    return this.#state.role === "leader" ? getReadIndexForMember(this.#state, member, term) : undefined;
  }

  /** Starts a leadership transfer to the member `to`. The transfer is silently aborted after an election timeout. */
  transferLeadership(to: number): void {
    if (this.#state.role === "leader") transferLeadership(this.#state, to);
  }

  /** Makes a leader step down. It sends TimeoutNow to the most up-to-date voter that has responded recently, if any. */
  stepDown(): void {
    if (this.#state.role === "leader") stepDownAndTransfer(this.#state);
  }

  /** Sets whether this member may be elected. Passing false makes a leader step down. */
  setElectable(electable: boolean): void {
    this.#state.electable = electable;
    if (!electable) this.stepDown();
  }

  /**
   * Call this when the leader's process is known to have exited. This member then starts or restarts a campaign within
   * `ticks` + 1 ticks. The call is ignored when leases are enabled: if the report were wrong, the leader could still be
   * serving reads under its lease.
   */
  suspectLeader(ticks: number): void {
    const state = this.#state;
    if (state.role === "leader" || state.options.leaseTicks > 0) return;
    state.leader = nobody;
    state.randomizedTimeout ??= state.options.electionTicks;
    state.electionElapsed = Math.max(
      state.electionElapsed,
      Math.ceil(getCampaignTimeout(state, state.randomizedTimeout)) - 1 - ticks,
    );
  }

  /** Makes a follower forget its leader without changing its term, so that it can grant votes. */
  forgetLeader(): void {
    if (this.#state.role === "follower") this.#state.leader = nobody;
  }

  /** Reports that recent messages to member `id` were probably lost. */
  reportUnreachable(id: number): void {
    if (this.#state.role === "leader") reportUnreachable(this.#state, id);
  }

  /** Reports whether the snapshot for member `id` was delivered. */
  reportSnapshot(id: number, delivered: boolean): void {
    if (this.#state.role === "leader") reportSnapshot(this.#state, id, delivered);
  }

  /** Applies a committed configuration change. Call this for each change entry, before `applied`. */
  applyChange(change: ConfigChange): ConfigState {
    return applyChange(this.#state, change);
  }

  /** Reports a new snapshot of the applied state, which can then be sent to members. */
  snapshotTaken(snapshot: SnapshotMark): void {
    this.#state.log.snapshot = snapshot;
  }

  /** Discards log entries up to `index`. The latest snapshot must cover them. */
  compact(index: number): void {
    this.#state.log.compact(index);
  }

  /** Whether `ready` would return any effects. */
  hasReady(): boolean {
    const { log, messages, messagesAfterSave, readPoints, options } = this.#state;
    return (
      messages.length > 0 ||
      messagesAfterSave.length > 0 ||
      readPoints.length > 0 ||
      log.hasUnsaved() ||
      log.hasApplicable(options.applyUnsaved) ||
      this.#hasSoftStateChanged() ||
      this.#hasHardStateChanged()
    );
  }

  /** Returns all effects since the last call. See Ready for what the caller must do with each of them. */
  ready(): Ready {
    const state = this.#state;
    this.#sequence += 1;
    const sequence = this.#sequence;
    const soft = this.#hasSoftStateChanged() ? getSoftState(state) : undefined;
    const hard = this.#hasHardStateChanged() ? getHardState(state) : undefined;
    const committed = state.log.takeApplicable(state.options.applyUnsaved, state.options.maxApplyBytes);
    const { entries, snapshot } = state.log.takeUnsaved(sequence);
    const termOrVoteChanged = hard !== undefined && (hard.term !== this.#hard.term || hard.vote !== this.#hard.vote);
    const messages = state.messages;
    const promises = state.messagesAfterSave;
    const messagesAfterSave = promises.filter((message) => message.to !== state.id);
    const selfMessages = promises.filter((message) => message.to === state.id);
    if (selfMessages.length > 0) this.#selfMessages.push({ sequence, messages: selfMessages });
    const reads = state.readPoints;
    this.#soft = soft ?? this.#soft;
    this.#hard = hard ?? this.#hard;
    state.messages = [];
    state.messagesAfterSave = [];
    state.readPoints = [];
    const mustSync = entries.length > 0 || termOrVoteChanged;
    const save = { sequence, hard, entries, snapshot, mustSync, messagesAfterSave, promises };
    return { ...save, soft, messages, committed, reads };
  }

  /**
   * Reports that all Ready batches up to `sequence` are durable, and that any snapshot in those batches has been
   * restored.
   */
  saved(sequence: number): void {
    for (
      let first = this.#selfMessages[0];
      first !== undefined && first.sequence <= sequence;
      first = this.#selfMessages[0]
    ) {
      this.#selfMessages.shift();
      for (const message of first.messages) step(this.#state, message);
    }
    const restored = this.#state.log.saved(sequence);
    if (restored !== undefined) appliedTo(this.#state, restored.index, 0);
  }

  /** Reports that the state machine has applied these entries, which came from `Ready.committed`. */
  applied(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    this.#state.log.releaseApplyBudget(entries);
    if (last !== undefined) appliedTo(this.#state, last.index, totalPayloadBytes(entries));
  }

  /**
   * The number of ticks that the caller may process together in one timer callback. A leader can batch all ticks up to
   * its next heartbeat, because those ticks only increment counters. A follower needs every tick on time, because
   * batching would make several followers time out and campaign simultaneously.
   */
  get ticksTogether(): number {
    const { role, options, heartbeatElapsed } = this.#state;
    return role === "leader" ? Math.max(1, options.heartbeatTicks - heartbeatElapsed) : 1;
  }

  /** The factor by which this member currently extends its timeouts for heartbeats and responses. */
  get slowness(): number {
    return this.#state.adaptiveTimeout.factor(this.#state.now);
  }

  /** Overrides the current randomized election timeout, for scenario tests. */
  setPatience(ticks: number): void {
    this.#state.randomizedTimeout = ticks;
  }

  /**
   * The current leader and role. All getters from here on show the live state, including changes that `ready` has not
   * returned yet.
   */
  get soft(): SoftState {
    return getSoftState(this.#state);
  }

  /** Term, vote and commit index. */
  get hard(): HardState {
    return getHardState(this.#state);
  }

  /** Whether this member's log is outdated, so that it must be replaced. It then no longer responds or votes. */
  get hasLostEntries(): boolean {
    return this.#state.hasLostEntries;
  }

  /** The conflict that this member is part of, if any. */
  get conflict(): LogConflict | undefined {
    return this.#state.conflict;
  }

  /** The configuration in effect. */
  get config(): ConfigState {
    return toConfigState(this.#state.tracker.config);
  }

  /** The last index that the caller has reported as applied. */
  get appliedIndex(): number {
    return this.#state.log.applied;
  }

  /** The index of the last entry that is on this member's disk. */
  get savedIndex(): number {
    return this.#state.log.savedTo;
  }

  /** The index of the first entry that is still in memory. */
  get firstIndex(): number {
    return this.#state.log.firstIndex;
  }

  /** The index of the last entry, saved or not. */
  get lastIndex(): number {
    return this.#state.log.lastIndex;
  }

  /** The target of the pending leadership transfer, or 0. */
  get transferee(): number {
    return this.#state.transferee;
  }

  /** The term of an entry that is still in memory. */
  termAt(index: number): number | undefined {
    return this.#state.log.term(index);
  }

  /** Returns the entries starting at `from`, which must still be in memory. */
  entriesFrom(from: number): readonly Entry[] {
    return this.#state.log.slice(from, this.#state.log.lastIndex, Number.POSITIVE_INFINITY);
  }

  /** The replication progress of each member. Only meaningful on the leader. */
  get progress(): ReadonlyMap<number, Readonly<Progress>> {
    return this.#state.tracker.progress;
  }

  #hasSoftStateChanged(): boolean {
    return this.#soft.leader !== this.#state.leader || this.#soft.role !== this.#state.role;
  }

  #hasHardStateChanged(): boolean {
    const { term, vote, log } = this.#state;
    return term !== this.#hard.term || vote !== this.#hard.vote || log.committed !== this.#hard.commit;
  }
}

function isResponse(message: Message): boolean {
  switch (message.kind) {
    case "append-reply":
    case "heartbeat-reply":
    case "vote-reply":
    case "pre-vote-reply":
      return true;
    default:
      return false;
  }
}
