import { fromConfigState } from "./config.ts";
import { contradictsCommitted, handleContradiction, lacksAcknowledgedEntry } from "./restored-disk.ts";
import { becomeFollower, type RaftState, send } from "./state.ts";
import { type Append, type Heartbeat, type InstallSnapshot, nobody, type SnapshotMark } from "./types.ts";

/**
 * Appends the leader's entries. If they do not match this log, rejects them with a hint: the last index where the two
 * logs may still match.
 */
export function handleAppend(state: RaftState, message: Append): void {
  const { log } = state;
  if (contradictsCommitted(state, message)) {
    handleContradiction(state, message);
    return;
  }
  if (message.previousIndex < log.committed) {
    acknowledge(state, message.from, log.committed);
    return;
  }
  const previous = { index: message.previousIndex, term: message.previousTerm };
  const last = log.appendAfter(previous, message.entries, message.commit);
  if (last !== undefined) {
    if (state.conflict?.newerId === state.id) state.conflict = undefined; // This leader has the committed entries.
    acknowledge(state, message.from, last);
    return;
  }
  const hint = log.findConflictByTerm(Math.min(message.previousIndex, log.lastIndex), message.previousTerm);
  send(state, {
    kind: "append-reply",
    from: state.id,
    to: message.from,
    term: state.term,
    index: message.previousIndex,
    reject: true,
    hintIndex: hint.index,
    hintTerm: hint.term,
  });
}

export function handleHeartbeat(state: RaftState, message: Heartbeat): void {
  state.hasLostEntries = lacksAcknowledgedEntry(state, message);
  if (state.hasLostEntries) return;
  state.log.commitTo(message.commit);
  const { term, options } = state;
  const promise = options.leaseTicks > 0;
  send(state, { kind: "heartbeat-reply", from: state.id, to: message.from, term, read: message.read, promise });
}

export function handleSnapshot(state: RaftState, message: InstallSnapshot): void {
  const restored = restore(state, message.snapshot);
  acknowledge(state, message.from, restored ? state.log.lastIndex : state.log.committed);
}

/**
 * Notifies a stale leader of the newer term. The message is an acknowledgement of index 0, so it does not affect
 * replication.
 */
export function notifyStaleLeader(state: RaftState, to: number): void {
  acknowledge(state, to, 0);
}

/**
 * Replaces the log and the configuration with the snapshot. Returns false if the log already contains the entries that
 * the snapshot covers.
 */
function restore(state: RaftState, snapshot: SnapshotMark): boolean {
  const { log, tracker } = state;
  if (snapshot.index <= log.committed) return false;
  if (state.role !== "follower") {
    becomeFollower(state, { term: state.term + 1, leader: nobody });
    return false;
  }
  // Accept the snapshot even if its configuration does not include this member. The member may have joined after the
  // snapshot was taken, in which case later log entries add it.
  if (log.term(snapshot.index) === snapshot.term) {
    // The log already has these entries, so only the commit index needs to advance.
    log.commitTo(snapshot.index);
    return false;
  }
  log.restore(snapshot);
  tracker.switchTo(fromConfigState(snapshot.config), log.lastIndex);
  return true;
}

function acknowledge(state: RaftState, to: number, index: number): void {
  send(state, {
    kind: "append-reply",
    from: state.id,
    to,
    term: state.term,
    index,
    reject: false,
    hintIndex: 0,
    hintTerm: 0,
  });
}
