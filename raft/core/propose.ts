import { changeConfig, isJoint } from "./config.ts";
import { getPayloadBytes, totalPayloadBytes } from "./entry.ts";
import { appendAsLeader, broadcastAppend } from "./replicate.ts";
import type { RaftState } from "./state.ts";
import { type ConfigChange, nobody, type Proposal, type ProposalResult, type Refusal } from "./types.ts";

/** Atomically appends proposals to the leader's log, and replicates them to the other members. */
export function propose(state: RaftState, proposals: readonly Proposal[]): ProposalResult {
  if (state.role !== "leader") return toRejection("not-leader", `the leader is ${state.leader}`);
  if (state.isLeaving || !state.tracker.progress.has(state.id))
    return toRejection("not-member", "this leader was removed from the cluster");
  if (state.transferee !== nobody)
    return toRejection("transferring", `leadership is being transferred to ${state.transferee}`);
  const { maxProposalBytes, maxUncommittedBytes } = state.options;
  if (proposals.some((proposal) => getPayloadBytes(proposal) > maxProposalBytes)) {
    return toRejection("too-large", `the maximum proposal size is ${maxProposalBytes} bytes`);
  }
  const bytes = totalPayloadBytes(proposals);
  // If all entries are committed, accept a proposal of any size. Otherwise a proposal larger than `maxUncommittedBytes`
  // could never succeed.
  if (state.uncommittedBytes > 0 && bytes > 0 && state.uncommittedBytes + bytes > maxUncommittedBytes) {
    return toRejection("full", `${state.uncommittedBytes} of ${maxUncommittedBytes} bytes are uncommitted`);
  }
  const firstIndex = state.log.lastIndex + 1;
  const previousPendingChangeIndex = state.pendingChangeIndex;
  for (const [at, proposal] of proposals.entries()) {
    if (proposal.kind !== "change") continue;
    const refusal = validateChange(state, proposal.change);
    if (refusal !== undefined && state.options.checkChanges) {
      state.pendingChangeIndex = previousPendingChangeIndex;
      return refusal;
    }
    state.pendingChangeIndex = firstIndex + at;
  }
  appendAsLeader(state, proposals);
  broadcastAppend(state);
  return { kind: "appended", firstIndex };
}

/**
 * Validates a configuration change. The change is rejected while an earlier change is pending, because validation needs
 * the configuration that the earlier change will produce.
 */
function validateChange(state: RaftState, change: ConfigChange): ProposalResult | undefined {
  if (state.pendingChangeIndex > state.log.applied) {
    return toRejection("change-pending", `the change at index ${state.pendingChangeIndex} has not been applied yet`);
  }
  const { config } = state.tracker;
  if (isJoint(config) && change.changes.length > 0) {
    return toRejection("change-pending", "must leave the joint configuration first");
  }
  const result = changeConfig(config, change);
  return result.kind === "invalid" ? toRejection("invalid", result.detail) : undefined;
}

function toRejection(refusal: Refusal, detail: string): ProposalResult {
  return { kind: "refused", refusal, detail };
}
