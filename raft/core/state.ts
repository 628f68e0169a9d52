import { AdaptiveTimeout } from "./adaptive-timeout.ts";
import { fromConfigState } from "./config.ts";
import { Lease } from "./lease.ts";
import { Log } from "./log.ts";
import { ReadIndexTracker } from "./read-index.ts";
import { ProgressTracker } from "./tracker/tracker.ts";
import {
  type CoreOptions,
  type HardState,
  type LogConflict,
  type Message,
  nobody,
  type ReadPoint,
  type Role,
  type SavedState,
  type SoftState,
} from "./types.ts";

/** The complete state of one member. Only functions in this directory modify it. All other code uses RaftCore. */
export interface RaftState {
  readonly options: CoreOptions;
  readonly id: number;
  readonly log: Log;
  readonly tracker: ProgressTracker;
  term: number;
  vote: number;
  leader: number;
  role: Role;
  /** This member's own monotonic time, in ticks. */
  now: number;
  /** False while this member must not become leader, because its disk is full or it was removed. */
  electable: boolean;
  /** Set for good when this member finds that its log is outdated while there is a leader. It then ignores all input. */
  hasLostEntries: boolean;
  /** The outdated member of a conflict is not electable until it restarts. */
  conflict: LogConflict | undefined;
  electionElapsed: number;
  heartbeatElapsed: number;
  /**
   * The number of ticks since the last contact with the leader. The count also starts at 0 after a restart. Leases are
   * not saved to disk, so the member must assume that it granted a lease just before it stopped.
   */
  promiseElapsed: number;
  /** The randomized election timeout in ticks. Undefined until the next tick supplies a fresh value. */
  randomizedTimeout: number | undefined;
  /** Extends the timeouts for heartbeats and responses. Preserved across term and role changes. */
  readonly adaptiveTimeout: AdaptiveTimeout;
  transferee: number;
  /** True on a leader that is no longer a voter. Such a leader steps down as soon as a successor has caught up. */
  isLeaving: boolean;
  /**
   * The number of the heartbeat round that a successor must acknowledge before a removed leader steps down. The
   * acknowledgement proves that the successor has the latest commit index. The value is 0 until a successor has all
   * entries.
   */
  leaveMark: number;
  /** Set if this member received TimeoutNow but must first apply a committed configuration change. */
  timeoutNowPending: boolean;
  /** No further configuration change is accepted until this index is applied. */
  pendingChangeIndex: number;
  uncommittedBytes: number;
  reads: ReadIndexTracker;
  lease: Lease;
  /**
   * Reads that were requested before this leader committed an entry in its term. They must wait, because until then the
   * leader's commit index may be stale.
   */
  deferredReads: number[];
  messages: Message[];
  messagesAfterSave: Message[];
  readPoints: ReadPoint[];
}

export function createRaftState(options: CoreOptions, saved: SavedState): RaftState {
  const { electionTicks, heartbeatTicks, slownessMax: factorMax = 1 } = options;
  const log = new Log(saved);
  const limits = { maxCount: options.maxInflight, maxBytes: options.maxInflightBytes };
  const state: RaftState = {
    options,
    id: options.id,
    log,
    tracker: new ProgressTracker({ config: fromConfigState(saved.config), lastIndex: log.lastIndex, limits }),
    term: saved.hard.term,
    vote: saved.hard.vote,
    leader: nobody,
    role: "follower",
    now: 0,
    electable: true,
    hasLostEntries: false,
    conflict: undefined,
    electionElapsed: 0,
    heartbeatElapsed: 0,
    promiseElapsed: 0,
    randomizedTimeout: undefined,
    adaptiveTimeout: new AdaptiveTimeout({ electionTicks, heartbeatTicks, factorMax }),
    transferee: nobody,
    isLeaving: false,
    leaveMark: 0,
    timeoutNowPending: false,
    pendingChangeIndex: 0,
    uncommittedBytes: 0,
    reads: new ReadIndexTracker(),
    lease: new Lease(),
    deferredReads: [],
    messages: [],
    messagesAfterSave: [],
    readPoints: [],
  };
  becomeFollower(state, { term: saved.hard.term, leader: nobody });
  return state;
}

/**
 * Queues a message. Votes and append acknowledgements are held back until the vote or the entries are on disk.
 * Otherwise a member could lose its vote in a crash, vote again in the same term, and elect a second leader.
 *
 * Vote requests are held back too, because they depend on the candidate's own vote and log. Otherwise a candidate could
 * lose its vote and its newest entries in a crash, and campaign again in the same term. It could then win with a
 * shorter log, using the votes from its first attempt.
 */
export function send(state: RaftState, message: Message): void {
  switch (message.kind) {
    case "append-reply":
    case "vote":
    case "vote-reply":
    case "pre-vote-reply":
      state.messagesAfterSave.push(message);
      break;
    default:
      state.messages.push(message);
  }
}

export function becomeFollower(state: RaftState, to: { readonly term: number; readonly leader: number }): void {
  reset(state, to.term);
  state.leader = to.leader;
  state.role = "follower";
}

/** Resets votes, progress, the pending transfer and pending reads for a new term or role. */
export function reset(state: RaftState, term: number): void {
  if (state.term !== term) {
    state.term = term;
    state.vote = nobody;
  }
  state.leader = nobody;
  state.electionElapsed = 0;
  state.heartbeatElapsed = 0;
  state.randomizedTimeout = undefined;
  state.transferee = nobody;
  state.isLeaving = false;
  state.leaveMark = 0;
  state.timeoutNowPending = false;
  state.tracker.reset(state.id, state.log.lastIndex);
  state.pendingChangeIndex = 0;
  state.uncommittedBytes = 0;
  state.reads = new ReadIndexTracker();
  state.lease = new Lease();
  state.deferredReads = [];
}

export function getHardState(state: RaftState): HardState {
  return { term: state.term, vote: state.vote, commit: state.log.committed };
}

export function getSoftState(state: RaftState): SoftState {
  return { leader: state.leader, role: state.role };
}

/**
 * Sends TimeoutNow to a member, and revokes the leader lease. The lease is no longer safe, because members vote for a
 * transfer target even if they have granted a lease.
 */
export function sendTimeoutNow(state: RaftState, to: number): void {
  state.lease.revoke();
  send(state, { kind: "timeout-now", from: state.id, to, term: state.term });
}

/**
 * Returns true if this member must deny votes because it has granted a lease. After a restart, the member assumes that
 * it granted a lease just before it stopped.
 */
export function isBoundByLease(state: RaftState): boolean {
  const { leaseTicks, electionTicks } = state.options;
  return leaseTicks > 0 && state.promiseElapsed < electionTicks;
}

/** Returns the effective election timeout in ticks, for both followers and leaders. */
export function getElectionTimeout(state: RaftState): number {
  return state.options.electionTicks * state.adaptiveTimeout.factor(state.now);
}

/** Returns the number of ticks to wait before campaigning, based on the randomized election timeout. */
export function getCampaignTimeout(state: RaftState, randomizedTimeout: number): number {
  // A candidate has no leader to wait for, so its timeout is not extended.
  return state.role === "follower" ? randomizedTimeout * state.adaptiveTimeout.factor(state.now) : randomizedTimeout;
}

export function isSoleVoter({ id, tracker }: RaftState): boolean {
  return tracker.singleton && tracker.config.incoming.has(id);
}

/** Returns true if this member can become leader: it is an electable voter and is not restoring a snapshot. */
export function isPromotable(state: RaftState): boolean {
  if (!state.electable || state.hasLostEntries || state.conflict?.outdatedId === state.id) return false;
  const progress = state.tracker.progress.get(state.id);
  return progress !== undefined && !progress.learner && !state.log.restoring;
}
