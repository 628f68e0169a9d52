import { becomeFollower, isSoleVoter, type RaftState, send } from "./state.ts";
import { type Append, type AppendReply, type Heartbeat, nobody } from "./types.ts";

/*
 * Raft assumes that a disk keeps what it has synced. A disk that is restored from an older copy breaks that assumption.
 * These checks never fire in a correct cluster. They detect the two consequences, so that no member applies entries
 * of one history on top of another history.
 */

/**
 * Whether this member has lost entries that it acknowledged. A heartbeat's commit index never exceeds the index that
 * this member has acknowledged to the same leader.
 */
export function lacksAcknowledgedEntry({ log }: RaftState, { commit, commitTerm }: Heartbeat): boolean {
  if (commit <= log.committed) return false;
  return commit > log.lastIndex || (commitTerm !== undefined && log.term(commit) !== commitTerm);
}

/** Whether the leader's log contradicts an entry that this member has committed. */
export function contradictsCommitted({ log }: RaftState, append: Append): boolean {
  if (append.previousIndex > log.committed) return false;
  const committedTerm = log.term(log.committed) ?? 0;
  const contradicts = ({ index, term }: { readonly index: number; readonly term: number }): boolean => {
    if (index > log.committed) return false;
    const ownTerm = log.term(index);
    // Terms never decrease along a log, so a compacted entry has at most the term of the last committed entry.
    return ownTerm === undefined ? term > committedTerm : term !== ownTerm;
  };
  return contradicts({ index: append.previousIndex, term: append.previousTerm }) || append.entries.some(contradicts);
}

/**
 * Handles a contradiction. This member keeps its entries and deposes the leader, unless its own log is the outdated
 * log. That is the case if another member has already objected to this member, or if this member has committed its
 * entries alone whereas the leader was elected by several voters.
 */
export function handleContradiction(state: RaftState, append: Append): void {
  if (isKnownOutdated(state) || (isSoleVoter(state) && append.isSoleVoter !== true)) {
    state.hasLostEntries = true;
    return;
  }
  state.conflict = { outdatedId: append.from, newerId: state.id };
  send(state, {
    kind: "append-reply",
    from: state.id,
    to: append.from,
    term: state.term,
    index: append.previousIndex,
    reject: true,
    hintIndex: append.previousIndex,
    hintTerm: 0,
    isAhead: true,
  });
}

/** Steps down if the reply proves that this leader lacks committed entries. Returns true if so. */
export function stepDownIfOutdated(state: RaftState, reply: AppendReply): boolean {
  if (reply.isAhead !== true && (reply.reject || reply.index <= state.log.lastIndex)) return false;
  state.conflict = { outdatedId: state.id, newerId: reply.from };
  becomeFollower(state, { term: state.term, leader: nobody });
  return true;
}

function isKnownOutdated({ conflict, id }: RaftState): boolean {
  return conflict?.outdatedId === id;
}
