import { assert } from "./assert.ts";
import { totalPayloadBytes } from "./entry.ts";
import { isSoleVoter, type RaftState, send } from "./state.ts";
import type { Progress } from "./tracker/progress.ts";
import type { Entry, Proposal } from "./types.ts";

/** Appends new entries to the leader's own log. Call `broadcastAppend` to send them to the other members. */
export function appendAsLeader(state: RaftState, proposals: readonly Proposal[]): void {
  const first = state.log.lastIndex + 1;
  const entries = proposals.map((proposal, at): Entry => ({ ...proposal, index: first + at, term: state.term }));
  state.log.append(entries);
  state.uncommittedBytes += totalPayloadBytes(proposals);
  // Like a follower, the leader acknowledges its entries only after they are saved.
  send(state, {
    kind: "append-reply",
    from: state.id,
    to: state.id,
    term: state.term,
    index: state.log.lastIndex,
    reject: false,
    hintIndex: 0,
    hintTerm: 0,
  });
}

/**
 * Sends each of the other members its missing entries. A member that has all entries receives an empty append with the
 * commit index.
 */
export function broadcastAppend(state: RaftState): void {
  forEachPeer(state, (id, progress) => {
    sendAppend(state, { to: id, progress, evenIfEmpty: true });
  });
}

/** Sends appends only to members that lack entries. */
export function probeNewMembers(state: RaftState): void {
  forEachPeer(state, (id, progress) => {
    sendAppend(state, { to: id, progress, evenIfEmpty: false });
  });
}

/** Sends one append or snapshot, unless replication to this member is paused. Returns true if a message was sent. */
export function sendAppend(
  state: RaftState,
  target: { readonly to: number; readonly progress: Progress; readonly evenIfEmpty: boolean },
): boolean {
  const { to, progress } = target;
  if (progress.paused) return false;
  const previousIndex = progress.next - 1;
  const previousTerm = state.log.term(previousIndex);
  if (previousTerm === undefined) return sendSnapshot(state, to, progress);
  // When the in-flight window is full, send only appends without entries. The member's responses then reveal whether
  // the earlier messages were lost.
  const isWindowFull = progress.state === "replicate" && progress.inflights.full;
  const { maxMessageBytes } = state.options;
  const entries = isWindowFull ? [] : state.log.slice(progress.next, state.log.lastIndex, maxMessageBytes);
  if (entries.length === 0 && !target.evenIfEmpty) return false;
  const commit = state.log.committed;
  send(state, {
    kind: "append",
    from: state.id,
    to,
    term: state.term,
    previousIndex,
    previousTerm,
    entries,
    commit,
    ...(isSoleVoter(state) && { isSoleVoter: true }),
  });
  progress.sentEntries(entries.length, totalPayloadBytes(entries));
  progress.sentCommit(commit);
  return true;
}

export function broadcastHeartbeat(state: RaftState, receivers?: ReadonlySet<number>): void {
  const { leaseTicks } = state.options;
  if (leaseTicks > 0) state.lease.recordHeartbeat(state.reads.mark(), state.now, state.now - leaseTicks);
  forEachPeer(state, (id, progress) => {
    if (receivers?.has(id) === false) return;
    // Cap the commit index at the match index, because the follower's entries after that index may come from another
    // leader.
    const commit = Math.min(progress.match, state.log.committed);
    const commitTerm = state.log.term(commit);
    const heartbeat = {
      kind: "heartbeat",
      from: state.id,
      to: id,
      term: state.term,
      commit,
      read: state.reads.newest,
    } as const;
    send(state, commitTerm ? { ...heartbeat, commitTerm } : heartbeat);
    progress.sentCommit(commit);
  });
}

/** Commits the entries that a quorum has stored. Returns true if the commit index advanced and should be broadcast. */
export function maybeCommit(state: RaftState): boolean {
  return state.log.maybeCommit(state.tracker.committed(), state.term);
}

function sendSnapshot(state: RaftState, to: number, progress: Progress): boolean {
  // Do not send a snapshot to an unresponsive member. Its next heartbeat response triggers a retry.
  if (!progress.recentActive) return false;
  const snapshot = state.log.snapshot;
  assert(snapshot !== undefined, "compacted entries must be covered by a snapshot");
  progress.becomeSnapshot(snapshot.index);
  send(state, { kind: "snapshot", from: state.id, to, term: state.term, snapshot });
  return true;
}

function forEachPeer(state: RaftState, visit: (id: number, progress: Progress) => void): void {
  for (const [id, progress] of state.tracker.progress) {
    if (id !== state.id) visit(id, progress);
  }
}
