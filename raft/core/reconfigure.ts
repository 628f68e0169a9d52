import { assert } from "./assert.ts";
import { changeConfig, listVoters, toConfigState } from "./config.ts";
import { handleTimeoutNow } from "./election.ts";
import { completeRemoval, releaseReads } from "./leader.ts";
import { propose } from "./propose.ts";
import { broadcastAppend, maybeCommit, probeNewMembers } from "./replicate.ts";
import { becomeFollower, isPromotable, type RaftState } from "./state.ts";
import { type ConfigChange, type ConfigState, nobody } from "./types.ts";

/** Applies a committed configuration change. Every member does this at the same log index. */
export function applyChange(state: RaftState, change: ConfigChange): ConfigState {
  const result = changeConfig(state.tracker.config, change);
  assert(result.kind === "config", "a committed change must be valid for the current configuration");
  state.tracker.switchTo(result.config, state.log.lastIndex);
  if (state.role === "leader") updateLeaderAfterChange(state);
  // A candidate may learn from a vote rejection that it has been removed.
  else if (state.role !== "follower" && !isPromotable(state)) {
    becomeFollower(state, { term: state.term, leader: nobody });
  }
  return toConfigState(result.config);
}

/** Called when all entries up to `index` have been applied to the state machine. */
export function appliedTo(state: RaftState, index: number, payloadBytes: number): void {
  state.log.appliedTo(Math.max(index, state.log.applied));
  state.uncommittedBytes = Math.max(0, state.uncommittedBytes - payloadBytes);
  if (state.timeoutNowPending && state.role === "follower") handleTimeoutNow(state);
  const { autoLeave } = state.tracker.config;
  if (state.role === "leader" && autoLeave && state.log.applied >= state.pendingChangeIndex) {
    // Propose leaving the joint configuration. The proposal can fail only during a leadership transfer. In that case it
    // is retried when the next entry is applied.
    propose(state, [{ kind: "change", change: { transition: "auto", changes: [] } }]);
  }
}

function updateLeaderAfterChange(state: RaftState): void {
  const ownProgress = state.tracker.progress.get(state.id);
  const { stepDownOnRemoval } = state.options;
  const isNonVoter = ownProgress === undefined || ownProgress.learner;
  if (isNonVoter && stepDownOnRemoval === "at-once") {
    becomeFollower(state, { term: state.term, leader: nobody });
    return;
  }
  state.isLeaving = isNonVoter && stepDownOnRemoval === "after-handover";
  // If the change made the quorum smaller, more entries may be committed now.
  if (maybeCommit(state)) broadcastAppend(state);
  else probeNewMembers(state);
  releaseReads(state);
  if (state.transferee !== nobody && !listVoters(state.tracker.config).includes(state.transferee)) {
    state.transferee = nobody;
  }
  if (state.isLeaving) completeRemoval(state);
}
