import type { Entry, Message, Proposal, SnapshotMark } from "../../core/types.ts";

/**
 * A message in flight. There are three kinds: a message from a core, a proposal or transfer request forwarded by a
 * follower, and a response from the member's own append or apply thread.
 */
export type Envelope =
  | CoreEnvelope
  | { readonly kind: "proposal"; readonly from: number; readonly to: number; readonly proposal: Proposal }
  | { readonly kind: "transfer"; readonly from: number; readonly to: number; readonly term: number }
  | SavedEnvelope
  | { readonly kind: "applied"; readonly to: number; readonly entries: readonly Entry[] };

/**
 * A message from a RaftCore. If `saves` is set, delivering the message marks the Ready batch with that sequence number
 * as saved. `saves` is set only on a message that a member sends to itself, and only if no other response marks the
 * batch as saved.
 */
interface CoreEnvelope {
  readonly kind: "message";
  readonly message: Message;
  readonly saves?: number;
}

/**
 * Reports a completed disk write. `last` is the last log entry at the time of the write. It is undefined if the whole
 * log was already reported as saved.
 */
export interface SavedEnvelope {
  readonly kind: "saved";
  readonly to: number;
  readonly term: number;
  readonly last: { readonly index: number; readonly term: number } | undefined;
  readonly snapshot: SnapshotMark | undefined;
  readonly sequence: number;
}

const messageNames: Readonly<Record<Message["kind"], string>> = {
  append: "MsgApp",
  "append-reply": "MsgAppResp",
  heartbeat: "MsgHeartbeat",
  "heartbeat-reply": "MsgHeartbeatResp",
  vote: "MsgVote",
  "vote-reply": "MsgVoteResp",
  "pre-vote": "MsgPreVote",
  "pre-vote-reply": "MsgPreVoteResp",
  snapshot: "MsgSnap",
  "timeout-now": "MsgTimeoutNow",
};

const driverMessageNames: Readonly<Record<Exclude<Envelope["kind"], "message">, string>> = {
  proposal: "MsgProp",
  transfer: "MsgTransferLeader",
  saved: "MsgStorageAppendResp",
  applied: "MsgStorageApplyResp",
};

/** Message types that a `type=` argument may name, although these scenarios never send them. */
const neverSent = [
  ...["MsgHup", "MsgBeat", "MsgUnreachable", "MsgSnapStatus", "MsgCheckQuorum", "MsgReadIndex", "MsgReadIndexResp"],
  ...["MsgStorageAppend", "MsgStorageApply", "MsgForgetLeader"],
];

export function isTypeName(name: string): boolean {
  return [...Object.values(messageNames), ...Object.values(driverMessageNames), ...neverSent].includes(name);
}

export function getTypeName(envelope: Envelope): string {
  return envelope.kind === "message" ? messageNames[envelope.message.kind] : driverMessageNames[envelope.kind];
}

export function getRecipient(envelope: Envelope): number {
  return envelope.kind === "message" ? envelope.message.to : envelope.to;
}

/** Returns true if a member sent the message to itself. Such messages are never dropped. */
export function isLocal(envelope: Envelope): boolean {
  if (envelope.kind === "message") return envelope.message.from === envelope.message.to;
  return envelope.kind === "saved" || envelope.kind === "applied" || envelope.from === envelope.to;
}
