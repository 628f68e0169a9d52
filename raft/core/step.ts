import { unreachable } from "./assert.ts";
import { adoptCommitIndex, handleTimeoutNow, handleVoteReply, handleVoteRequest, rejectVote } from "./election.ts";
import { handleAppend, handleHeartbeat, handleSnapshot, notifyStaleLeader } from "./follower.ts";
import { handleAppendReply, handleHeartbeatReply } from "./leader.ts";
import { becomeFollower, getElectionTimeout, isBoundByLease, isPromotable, type RaftState } from "./state.ts";
import { type Append, type Heartbeat, type InstallSnapshot, type Message, nobody } from "./types.ts";

/**
 * Processes a message from another member. Also processes this member's own votes and acknowledgements, once they are
 * durable.
 */
export function step(state: RaftState, message: Message): void {
  const isVoteRequest = message.kind === "vote" || message.kind === "pre-vote";
  // Ignore the vote request regardless of its term, because the leader may still be serving reads under a lease that
  // this member granted.
  if (isVoteRequest && !message.forced && isBoundByLease(state)) return;
  if (message.kind === "vote-reply" || message.kind === "pre-vote-reply") adoptCommitIndex(state, message);
  if (message.term > state.term && !enterTerm(state, message)) return;
  if (message.term < state.term) {
    handleStaleMessage(state, message);
    return;
  }
  switch (message.kind) {
    case "vote":
    case "pre-vote":
      handleVoteRequest(state, message);
      break;
    case "vote-reply":
    case "pre-vote-reply":
      handleVoteReply(state, message);
      break;
    case "append":
    case "heartbeat":
    case "snapshot":
      handleLeaderMessage(state, message);
      break;
    case "append-reply":
      if (state.role === "leader") handleAppendReply(state, message);
      break;
    case "heartbeat-reply":
      if (state.role === "leader") handleHeartbeatReply(state, message);
      break;
    case "timeout-now":
      if (state.role === "follower") handleTimeoutNow(state);
      break;
    default:
      unreachable(message);
  }
}

/**
 * Handles a message with a higher term. This member adopts that term, except for message types that do not change the
 * term. Returns false if the message needs no further handling.
 */
function enterTerm(state: RaftState, message: Message): boolean {
  switch (message.kind) {
    case "vote":
    case "pre-vote":
      // Ignore vote requests while the leader is active, so that a member returning from a partition cannot depose the
      // leader.
      if (!message.forced && hasActiveLeader(state)) return false;
      if (message.kind === "vote") becomeFollower(state, { term: message.term, leader: nobody });
      else handleVoteRequest(state, message);
      return message.kind === "vote";
    case "pre-vote-reply":
      if (message.reject) becomeFollower(state, { term: message.term, leader: nobody });
      else handleVoteReply(state, message);
      return message.reject;
    case "append":
    case "heartbeat":
    case "snapshot":
      becomeFollower(state, { term: message.term, leader: message.from });
      return true;
    default:
      becomeFollower(state, { term: message.term, leader: nobody });
      return true;
  }
}

function hasActiveLeader(state: RaftState): boolean {
  return state.options.checkQuorum && state.leader !== nobody && state.electionElapsed < getElectionTimeout(state);
}

function handleStaleMessage(state: RaftState, message: Message): void {
  const { checkQuorum, preVote } = state.options;
  // The stale leader must learn of the higher term. If checkQuorum and preVote are both off and this member is
  // electable, its next campaign announces the term. In all other cases, the leader must be notified explicitly.
  const mustNotifyLeader = checkQuorum || preVote || !isPromotable(state);
  if (mustNotifyLeader && (message.kind === "append" || message.kind === "heartbeat")) {
    // Send the higher term to the stale leader, which may be the only reachable member. This member ignores messages
    // from older terms, so it can follow that leader again only after the leader has adopted the higher term.
    notifyStaleLeader(state, message.from);
  } else if (message.kind === "pre-vote") {
    // Send the newer term to a stale candidate, or the cluster could wait for that candidate forever.
    rejectVote(state, message);
  }
}

/** Handles the message types that only the current term's leader can send. */
function handleLeaderMessage(state: RaftState, message: Append | Heartbeat | InstallSnapshot): void {
  // A term has at most one leader, so a leader ignores a message that claims to come from another leader.
  if (state.role === "leader") return;
  if (state.role !== "follower") becomeFollower(state, { term: message.term, leader: message.from });
  state.electionElapsed = 0;
  state.promiseElapsed = 0;
  state.leader = message.from;
  state.adaptiveTimeout.recordContact(message.from, state.term, state.now);
  if (message.kind === "append") handleAppend(state, message);
  else if (message.kind === "heartbeat") handleHeartbeat(state, message);
  else handleSnapshot(state, message);
}
