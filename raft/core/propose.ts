import { changeConfig, isJoint } from "./config.ts";
import { payloadBytes, payloadsBytes } from "./entry.ts";
import { appendOwn, broadcastAppend } from "./replicate.ts";
import type { RaftState } from "./state.ts";
import { type ConfigChange, nobody, type Proposal, type ProposalResult, type Refusal } from "./types.ts";

/** Atomically appends proposals to the leader's log, and replicates them to the other members. */
export function propose(state: RaftState, proposals: readonly Proposal[]): ProposalResult {
  if (state.role !== "leader") return refused("not-leader", `the leader is ${state.leader}`);
  if (state.retiring || !state.tracker.progress.has(state.id))
    return refused("not-member", "this leader was removed from the cluster");
  if (state.transferee !== nobody)
    return refused("transferring", `leadership is being transferred to ${state.transferee}`);
  const { maxProposalBytes, maxUncommittedBytes } = state.options;
  if (proposals.some((proposal) => payloadBytes(proposal) > maxProposalBytes)) {
    return refused("too-large", `the maximum proposal size is ${maxProposalBytes} bytes`);
  }
  const bytes = payloadsBytes(proposals);
  // Accept any size while nothing is uncommitted. Otherwise a proposal above the limit could never succeed.
  if (state.uncommittedBytes > 0 && bytes > 0 && state.uncommittedBytes + bytes > maxUncommittedBytes) {
    return refused("full", `${state.uncommittedBytes} of ${maxUncommittedBytes} bytes are uncommitted`);
  }
  const firstIndex = state.log.lastIndex + 1;
  const pendingBefore = state.pendingChangeIndex;
  for (const [at, proposal] of proposals.entries()) {
    if (proposal.kind !== "change") continue;
    const refusal = refuseChange(state, proposal.change);
    if (refusal !== undefined && state.options.checkChanges) {
      state.pendingChangeIndex = pendingBefore;
      return refusal;
    }
    state.pendingChangeIndex = firstIndex + at;
  }
  appendOwn(state, proposals);
  broadcastAppend(state);
  return { kind: "appended", firstIndex };
}

/** Rejects a change while another is pending, because each change is validated against the preceding configuration. */
function refuseChange(state: RaftState, change: ConfigChange): ProposalResult | undefined {
  if (state.pendingChangeIndex > state.log.applied) {
    return refused("change-pending", `the change at index ${state.pendingChangeIndex} has not been applied yet`);
  }
  const { config } = state.tracker;
  if (isJoint(config) && change.changes.length > 0) {
    return refused("change-pending", "must leave the joint configuration first");
  }
  const result = changeConfig(config, change);
  return result.kind === "invalid" ? refused("invalid", result.detail) : undefined;
}

function refused(refusal: Refusal, detail: string): ProposalResult {
  return { kind: "refused", refusal, detail };
}
