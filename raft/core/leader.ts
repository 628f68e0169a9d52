import { broadcastAppend, broadcastHeartbeat, maybeCommit, sendAppend } from "./replicate.ts";
import { stepDownIfOutdated } from "./restored-disk.ts";
import { becomeFollower, getElectionTimeout, type RaftState, sendTimeoutNow } from "./state.ts";
import type { Progress } from "./tracker/progress.ts";
import { type AppendReply, type HeartbeatReply, nobody } from "./types.ts";

/**
 * Advances a leader by one tick: sends heartbeats, and checks once per election timeout that a quorum is still
 * responding.
 */
export function tickLeader(state: RaftState): void {
  state.heartbeatElapsed += 1;
  state.electionElapsed += 1;
  const quorumContactAt = getQuorumContactTime(state);
  if (quorumContactAt > 0) state.adaptiveTimeout.recordContact(state.id, state.term, quorumContactAt);
  if (state.electionElapsed >= getElectionTimeout(state)) {
    state.electionElapsed = 0;
    if (state.options.checkQuorum) checkQuorum(state);
    // Abort a leadership transfer that has not completed within an election timeout.
    state.transferee = nobody;
  }
  if (state.role === "leader" && state.heartbeatElapsed >= state.options.heartbeatTicks) {
    state.heartbeatElapsed = 0;
    state.reads.forgetResponders();
    broadcastHeartbeat(state);
  }
}

export function handleAppendReply(state: RaftState, reply: AppendReply): void {
  const progress = state.tracker.progress.get(reply.from);
  if (progress === undefined || stepDownIfOutdated(state, reply)) return;
  progress.recentActive = true;
  progress.answeredAt = state.now;
  if (reply.reject) handleRejection(state, progress, reply);
  else handleAcknowledgement(state, progress, reply);
  if (state.isLeaving) completeRemoval(state);
}

export function handleHeartbeatReply(state: RaftState, reply: HeartbeatReply): void {
  const progress = state.tracker.progress.get(reply.from);
  if (progress === undefined) return;
  progress.recentActive = true;
  progress.answeredAt = state.now;
  progress.flowPaused = false;
  if (progress.match < state.log.lastIndex || progress.state === "probe") {
    sendAppend(state, { to: reply.from, progress, evenIfEmpty: true });
  }
  if (reply.promise) state.lease.recordPromise(reply.from, reply.read);
  if (reply.read > 0) {
    state.reads.acknowledge(reply.from, reply.read);
    releaseReads(state);
  }
  if (state.isLeaving) completeRemoval(state);
}

/** Requests a read index for a linearizable read. The result appears in the `reads` of a later Ready. */
export function requestReadIndex(state: RaftState, id: number): void {
  if (!hasCommittedInTerm(state)) {
    state.deferredReads.push(id);
    return;
  }
  state.reads.add(id, state.log.committed);
  // A sole voter forms a quorum on its own.
  releaseReads(state);
  if (state.reads.waiting) broadcastHeartbeat(state, selectReadQuorum(state));
}

/**
 * Returns the members that confirmed the previous read first, or undefined for all members. A series of reads then
 * costs the other members nothing. If a selected member fails, the next periodic heartbeat confirms the pending reads.
 */
function selectReadQuorum({ id, options, reads, tracker }: RaftState): ReadonlySet<number> | undefined {
  if (options.usesFastestReadQuorum !== true) return undefined;
  const { responders } = reads;
  return tracker.getQuorumValue((member) => Number(member === id || responders.has(member))) === 1
    ? responders
    : undefined;
}

/** Like `requestReadIndex`, but completes immediately while the leader holds a valid lease. */
export function requestLeaseRead(state: RaftState, id: number): void {
  if (hasCommittedInTerm(state) && hasLease(state)) state.readPoints.push({ id, index: state.log.committed });
  else requestReadIndex(state, id);
}

/**
 * Returns a read index for `member` without sending heartbeats. This works only if `member` and this leader together
 * form a quorum, because any newer leader would then need a vote from one of the two. Both were still in this term when
 * `member` sent the request, so no newer leader existed at that time. This leader therefore has every committed entry.
 */
export function getReadIndexForMember(state: RaftState, member: number, term: number): number | undefined {
  if (term !== state.term || !hasCommittedInTerm(state)) return undefined;
  const isQuorum = state.tracker.getQuorumValue((id) => Number(id === state.id || id === member)) === 1;
  return isQuorum ? state.log.committed : undefined;
}

/**
 * Brings the target voter's log up to date, and then sends TimeoutNow to that voter. Proposals are rejected during the
 * transfer.
 */
export function transferLeadership(state: RaftState, to: number): void {
  const progress = state.tracker.progress.get(to);
  if (progress === undefined || progress.learner || to === state.transferee) return;
  if (to === state.id) {
    // A transfer to the leader itself cancels the pending transfer. The target of the canceled transfer may still start
    // an election, if it has already received TimeoutNow.
    state.transferee = nobody;
    return;
  }
  state.electionElapsed = 0;
  state.transferee = to;
  if (progress.match === state.log.lastIndex) {
    sendTimeoutNow(state, to);
  } else {
    sendAppend(state, { to, progress, evenIfEmpty: true });
  }
}

/**
 * Handles a failure to deliver messages to a member. The pipelined appends are probably lost, so replication to that
 * member returns to the probe state.
 */
export function reportUnreachable(state: RaftState, id: number): void {
  const progress = state.tracker.progress.get(id);
  if (progress?.state === "replicate") progress.becomeProbe();
}

export function reportSnapshot(state: RaftState, id: number, delivered: boolean): void {
  const progress = state.tracker.progress.get(id);
  if (progress?.state !== "snapshot") return;
  // If delivery failed, do not resume probing from the snapshot's index, because the member still lacks the entries up
  // to that index.
  if (!delivered) progress.pendingSnapshot = 0;
  progress.becomeProbe();
  // Appends resume when the member responds to the snapshot or to the next heartbeat.
  progress.flowPaused = true;
}

/**
 * Completes the removal or demotion of the leader. The leader steps down only when a successor has all entries and has
 * learned that the removal is committed. If the leader stepped down earlier, the remaining members might still need
 * votes from removed members.
 */
export function completeRemoval(state: RaftState): void {
  const { incoming } = state.tracker.config;
  const successors = [...state.tracker.progress].filter(
    ([id, { match }]) => id !== state.id && incoming.has(id) && match === state.log.lastIndex,
  );
  if (successors.length === 0) return;
  if (state.leaveMark === 0) {
    state.leaveMark = state.reads.mark();
    broadcastHeartbeat(state);
    return;
  }
  const successor = successors.find(([id]) => state.reads.acknowledgedBy(id) >= state.leaveMark);
  if (successor === undefined) return;
  sendTimeoutNow(state, successor[0]);
  becomeFollower(state, { term: state.term, leader: nobody });
}

/**
 * Steps down and sends TimeoutNow to the most up-to-date voter. That voter wins the election immediately if its log is
 * recent enough.
 */
export function stepDownAndTransfer(state: RaftState): void {
  const { incoming } = state.tracker.config;
  const successors = [...state.tracker.progress]
    .filter(([id, { recentActive }]) => id !== state.id && incoming.has(id) && recentActive)
    .sort(([left, { match: leftMatch }], [right, { match: rightMatch }]) => rightMatch - leftMatch || left - right);
  const [successor] = successors[0] ?? [];
  if (successor !== undefined) sendTimeoutNow(state, successor);
  becomeFollower(state, { term: state.term, leader: nobody });
}

/**
 * Returns the most recent time at which this leader was in contact with a quorum, or 0 if a quorum has not responded
 * yet.
 */
function getQuorumContactTime({ id: self, now, tracker }: RaftState): number {
  return tracker.getQuorumValue((id) => (id === self ? now : (tracker.progress.get(id)?.answeredAt ?? 0)));
}

function checkQuorum(state: RaftState): void {
  // A leader that has been removed from the cluster skips the quorum check, because it may be the only member with the
  // latest entries. It remains leader until a successor takes over.
  const hasLostQuorum = !state.isLeaving && !state.tracker.quorumActive();
  if (hasLostQuorum) becomeFollower(state, { term: state.term, leader: nobody });
  for (const [id, progress] of state.tracker.progress) {
    if (id !== state.id) progress.recentActive = false;
  }
}

function handleRejection(state: RaftState, progress: Progress, reply: AppendReply): void {
  // Skip the entries whose term is higher than the term in the follower's hint. The two logs cannot match at those
  // entries.
  const hint =
    reply.hintTerm > 0 ? state.log.findConflictByTerm(reply.hintIndex, reply.hintTerm).index : reply.hintIndex;
  if (!progress.retreatTo(reply.index, hint)) return;
  if (progress.state === "replicate") progress.becomeProbe();
  sendAppend(state, { to: reply.from, progress, evenIfEmpty: true });
}

function handleAcknowledgement(state: RaftState, progress: Progress, reply: AppendReply): void {
  const isProbeAcknowledged = progress.state === "probe" && progress.match === reply.index;
  if (!progress.advanceTo(reply.index) && !isProbeAcknowledged) return;
  if (progress.state === "probe") {
    progress.becomeReplicate();
  } else if (progress.state === "replicate") {
    progress.inflights.freeUpTo(reply.index);
  } else if (progress.match + 1 >= state.log.firstIndex) {
    // The member has restored the snapshot, and the leader's log has all later entries, so normal replication can
    // resume.
    progress.becomeProbe();
    progress.becomeReplicate();
  }
  const isPeer = reply.from !== state.id;
  if (maybeCommit(state)) {
    releaseDeferredReads(state);
    broadcastAppend(state);
  } else if (isPeer && progress.canBumpCommit(state.log.committed)) {
    sendAppend(state, { to: reply.from, progress, evenIfEmpty: true });
  }
  // The acknowledgement may have freed space for several messages in the in-flight window.
  while (isPeer && sendAppend(state, { to: reply.from, progress, evenIfEmpty: false })) {}
  if (reply.from === state.transferee && progress.match === state.log.lastIndex) {
    sendTimeoutNow(state, reply.from);
  }
}

/**
 * Returns true if the leader's lease is valid. In that case a quorum granted the lease recently, so no other leader can
 * have been elected.
 */
function hasLease(state: RaftState): boolean {
  const { lease, tracker, options } = state;
  if (options.leaseTicks === 0) return false;
  const since = tracker.getQuorumValue((id) => (id === state.id ? lease.ownPromiseAt : lease.promisedAt(id)));
  return state.now - since < options.leaseTicks;
}

/** Completes the reads that a quorum has confirmed. */
export function releaseReads(state: RaftState): void {
  const { reads, tracker } = state;
  if (!reads.waiting) return;
  // The leader always counts itself as having confirmed the reads.
  const confirmedSequence = tracker.getQuorumValue((id) => (id === state.id ? reads.newest : reads.acknowledgedBy(id)));
  state.readPoints.push(...reads.takeUpTo(confirmedSequence));
}

function releaseDeferredReads(state: RaftState): void {
  if (state.deferredReads.length === 0 || !hasCommittedInTerm(state)) return;
  const deferredReads = state.deferredReads;
  state.deferredReads = [];
  for (const id of deferredReads) requestReadIndex(state, id);
}

function hasCommittedInTerm(state: RaftState): boolean {
  return state.log.term(state.log.committed) === state.term;
}
