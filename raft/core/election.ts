import { assert } from "./assert.ts";
import { listVoters } from "./config.ts";
import { noData } from "./entry.ts";
import { appendAsLeader, broadcastAppend } from "./replicate.ts";
import { becomeFollower, isPromotable, type RaftState, reset, send } from "./state.ts";
import { type Message, nobody, type VoteReply, type VoteRequest } from "./types.ts";

/**
 * A `transfer` campaign skips the pre-vote and overrides the leader lease, because the old leader requested the
 * election.
 */
export type CampaignKind = "pre-election" | "election" | "transfer";

/**
 * Returns true if a message may be sent before the sender's state is saved. This applies to pre-vote responses, because
 * they do not commit the sender to a vote.
 */
export function isNonBindingMessage(message: Message): boolean {
  return message.kind === "pre-vote-reply";
}

/** Starts an election if this member is eligible. */
export function campaign(state: RaftState, kind: CampaignKind): void {
  if (state.role === "leader" || !isPromotable(state) || hasUnappliedChange(state)) return;
  startCampaign(state, kind);
}

/**
 * Starts an election in response to the leader's TimeoutNow message. The election is postponed until all committed
 * membership changes have been applied.
 */
export function handleTimeoutNow(state: RaftState): void {
  state.timeoutNowPending = hasUnappliedChange(state);
  campaign(state, "transfer");
}

export function handleVoteRequest(state: RaftState, request: VoteRequest): void {
  const hasNoVoteOrLeader = state.vote === nobody && state.leader === nobody;
  const isFuturePreVote = request.kind === "pre-vote" && request.term > state.term;
  const mayVote = state.vote === request.from || hasNoVoteOrLeader || isFuturePreVote;
  // Learners vote too, because a newly promoted voter may receive a vote request before it learns of its promotion.
  if (mayVote && state.log.isUpToDate(request.lastIndex, request.lastTerm)) {
    grantVote(state, request);
    if (request.kind === "vote") {
      state.electionElapsed = 0;
      state.vote = request.from;
    }
  } else {
    rejectVote(state, request);
  }
}

export function rejectVote(state: RaftState, request: VoteRequest): void {
  const kind = request.kind === "vote" ? "vote-reply" : "pre-vote-reply";
  const { committed } = state.log;
  const commitInfo = { commit: committed, commitTerm: state.log.term(committed) ?? 0 };
  send(state, { kind, from: state.id, to: request.from, term: state.term, reject: true, ...commitInfo });
}

/**
 * Adopts the commit index from a vote rejection. A commit index is valid regardless of the sender's term.
 *
 * Without this step, a candidate could wait forever for the vote of a removed member. For example, a leader removes
 * itself, and crashes before announcing that the removal is committed. After a restart, it rejects all candidates
 * because its log is longer, but it cannot be elected itself. Its rejections are then the only way for candidates to
 * learn of the commit.
 */
export function adoptCommitIndex(state: RaftState, { commit, commitTerm }: VoteReply): void {
  if (state.role !== "leader" && commitTerm > 0 && state.log.term(commit) === commitTerm) state.log.commitTo(commit);
}

/**
 * Counts a vote in the current election. Ignores pre-vote responses during the real election, and vote responses during
 * the pre-vote.
 */
export function handleVoteReply(state: RaftState, reply: VoteReply): void {
  const expectedReplyKind = state.role === "pre-candidate" ? "pre-vote-reply" : "vote-reply";
  if (reply.kind !== expectedReplyKind || (state.role !== "pre-candidate" && state.role !== "candidate")) return;
  switch (state.tracker.recordVote(reply.from, !reply.reject)) {
    case "won":
      if (state.role === "pre-candidate") {
        startCampaign(state, "election");
      } else {
        becomeLeader(state);
        broadcastAppend(state);
      }
      break;
    case "lost":
      becomeFollower(state, { term: state.term, leader: nobody });
      break;
    case "pending":
      break;
  }
}

const grantedVoteFields = { reject: false, commit: 0, commitTerm: 0 } as const;

function grantVote(state: RaftState, request: VoteRequest): void {
  const kind = request.kind === "vote" ? "vote-reply" : "pre-vote-reply";
  // Respond with the request's term, because the candidate would discard a pre-vote from an older term as stale.
  send(state, { kind, from: state.id, to: request.from, term: request.term, ...grantedVoteFields });
}

function startCampaign(state: RaftState, kind: CampaignKind): void {
  assert(state.role !== "leader", "a leader must not campaign");
  if (kind === "pre-election") {
    // A pre-vote changes neither term nor vote, so that a member that cannot win does not disrupt the cluster.
    state.tracker.votes = new Map();
    state.leader = nobody;
    state.role = "pre-candidate";
  } else {
    reset(state, state.term + 1);
    state.vote = state.id;
    state.role = "candidate";
  }
  const term = kind === "pre-election" ? state.term + 1 : state.term;
  const request = kind === "pre-election" ? "pre-vote" : "vote";
  for (const id of listVoters(state.tracker.config)) {
    if (id === state.id) {
      // This member's vote for itself is treated like any other vote: it is counted only after it has been saved to
      // disk.
      const reply = kind === "pre-election" ? "pre-vote-reply" : "vote-reply";
      send(state, { kind: reply, from: state.id, to: state.id, term, ...grantedVoteFields });
      continue;
    }
    const { lastIndex, lastTerm } = state.log;
    const forced = kind === "transfer";
    send(state, { kind: request, from: state.id, to: id, term, lastIndex, lastTerm, forced });
  }
}

function becomeLeader(state: RaftState): void {
  reset(state, state.term);
  state.leader = state.id;
  state.role = "leader";
  const ownProgress = state.tracker.progress.get(state.id);
  assert(ownProgress !== undefined, "an elected leader must be a member");
  ownProgress.becomeReplicate();
  ownProgress.recentActive = true;
  // The log may contain unapplied configuration changes. Instead of scanning for them, reject new changes until the
  // whole log is applied.
  state.pendingChangeIndex = state.log.lastIndex;
  // Append a no-op, because entries from earlier terms can only be committed along with an entry from the current term.
  appendAsLeader(state, [{ kind: "normal", data: noData }]);
}

/**
 * Returns true if a configuration change is committed but not yet applied. Such a change may have altered the voter
 * set.
 */
export function hasUnappliedChange(state: RaftState): boolean {
  const { log } = state;
  if (log.applied >= log.committed || log.restoring) return false;
  return log.slice(log.applied + 1, log.committed, Number.POSITIVE_INFINITY).some((entry) => entry.kind === "change");
}
