import { unreachable } from "../../core/assert.ts";
import type {
  ConfigChange,
  ConfigState,
  Entry,
  MemberChange,
  Message,
  SnapshotMark,
  Transition,
  VoteReply,
} from "../../core/types.ts";
import { raft } from "../../proto/gen/raft.js";
import { NumberReader } from "./number-reader.ts";

/** A snapshot's index, term and configuration, and the members' addresses at that index. */
export interface SnapshotHeader extends SnapshotMark {
  readonly addresses: ReadonlyMap<number, string>;
}

/**
 * The sender and receiver of a message. These IDs are not encoded in the message, because the gRPC stream already
 * identifies the two members.
 */
export interface Route {
  readonly from: number;
  readonly to: number;
}

/** The messages that are sent on the Deliver stream. Snapshots are sent with the separate Install call. */
export type OutgoingMessage = Exclude<Message, { readonly kind: "snapshot" }> & {
  /** The sender's data directory. Set only while its disk is full. */
  readonly fullDirectory?: string;
};

export function toWire(message: OutgoingMessage): raft.Message.$Properties {
  const { fullDirectory } = message;
  return fullDirectory === undefined ? bodyToWire(message) : { ...bodyToWire(message), fullDirectory };
}

function bodyToWire(message: OutgoingMessage): raft.Message.$Properties {
  const { term } = message;
  switch (message.kind) {
    case "append": {
      const { previousIndex, previousTerm, commit, isSoleVoter = false } = message;
      return {
        term,
        append: { previousIndex, previousTerm, commit, isSoleVoter, entries: message.entries.map(entryToWire) },
      };
    }
    case "append-reply": {
      const { index, reject, hintIndex, hintTerm, isAhead = false } = message;
      return { term, appendReply: { index, reject, hintIndex, hintTerm, isAhead } };
    }
    case "heartbeat":
      return { term, heartbeat: { commit: message.commit, read: message.read, commitTerm: message.commitTerm ?? 0 } };
    case "heartbeat-reply":
      return { term, heartbeatReply: { read: message.read, promise: message.promise } };
    case "vote":
    case "pre-vote": {
      const { lastIndex, lastTerm, forced } = message;
      const request = { lastIndex, lastTerm, forced };
      return message.kind === "vote" ? { term, vote: request } : { term, preVote: request };
    }
    case "vote-reply":
      return { term, voteReply: voteReplyToWire(message) };
    case "pre-vote-reply":
      return { term, preVoteReply: voteReplyToWire(message) };
    case "timeout-now":
      return { term, timeoutNow: {} };
    default:
      return unreachable(message);
  }
}

/** Decodes a message. Returns undefined if this version does not support its kind. */
export function fromWire(wire: raft.Message.$Shape, route: Route): Message | undefined {
  const at = { ...route, term: toNumber(wire.term) };
  if (wire.append) {
    const previousIndex = toNumber(wire.append.previousIndex);
    return {
      kind: "append",
      ...at,
      previousIndex,
      previousTerm: toNumber(wire.append.previousTerm),
      commit: toNumber(wire.append.commit),
      ...(wire.append.isSoleVoter && { isSoleVoter: true }),
      entries: (wire.append.entries ?? []).map((entry, offset) => entryFromWire(entry, previousIndex + 1 + offset)),
    };
  }
  if (wire.appendReply) {
    const { index, reject, hintIndex, hintTerm, isAhead } = wire.appendReply;
    const hint = { hintIndex: toNumber(hintIndex), hintTerm: toNumber(hintTerm) };
    return {
      kind: "append-reply",
      ...at,
      index: toNumber(index),
      reject: reject ?? false,
      ...hint,
      ...(isAhead && { isAhead }),
    };
  }
  if (wire.heartbeat) {
    const { commit, read } = wire.heartbeat;
    const commitTerm = toNumber(wire.heartbeat.commitTerm);
    return {
      kind: "heartbeat",
      ...at,
      commit: toNumber(commit),
      read: toNumber(read),
      ...(commitTerm > 0 && { commitTerm }),
    };
  }
  if (wire.heartbeatReply) {
    const { read, promise } = wire.heartbeatReply;
    return { kind: "heartbeat-reply", ...at, read: toNumber(read), promise: promise ?? false };
  }
  if (wire.vote) return { kind: "vote", ...at, ...voteFromWire(wire.vote) };
  if (wire.preVote) return { kind: "pre-vote", ...at, ...voteFromWire(wire.preVote) };
  if (wire.voteReply) return { kind: "vote-reply", ...at, ...voteReplyFromWire(wire.voteReply) };
  if (wire.preVoteReply) return { kind: "pre-vote-reply", ...at, ...voteReplyFromWire(wire.preVoteReply) };
  if (wire.timeoutNow) return { kind: "timeout-now", ...at };
  return undefined;
}

export function headerToWire(header: SnapshotHeader): raft.SnapshotHeader.$Properties {
  const { voters, outgoing, learners, learnersNext, autoLeave } = header.config;
  return {
    index: header.index,
    term: header.term,
    config: {
      voters: [...voters],
      outgoing: [...outgoing],
      learners: [...learners],
      learnersNext: [...learnersNext],
      autoLeave,
    },
    addresses: [...header.addresses].map(([id, address]) => ({ id, address })),
  };
}

export function headerFromWire(wire: raft.SnapshotHeader.$Shape): SnapshotHeader {
  const config: ConfigState = {
    voters: wire.config?.voters ?? [],
    outgoing: wire.config?.outgoing ?? [],
    learners: wire.config?.learners ?? [],
    learnersNext: wire.config?.learnersNext ?? [],
    autoLeave: wire.config?.autoLeave ?? false,
  };
  const addresses = new Map((wire.addresses ?? []).map(({ id, address }) => [toNumber(id), address ?? ""] as const));
  return { index: toNumber(wire.index), term: toNumber(wire.term), config, addresses };
}

export function encodeHeader(header: SnapshotHeader): Uint8Array {
  return raft.SnapshotHeader.encode(headerToWire(header)).finish();
}

export function decodeHeader(bytes: Uint8Array): SnapshotHeader {
  return headerFromWire(raft.SnapshotHeader.decode(new NumberReader(toBuffer(bytes))));
}

export function encodeChange(change: ConfigChange): Uint8Array {
  return raft.ConfigChange.encode(changeToWire(change)).finish();
}

export function decodeChange(bytes: Uint8Array): ConfigChange {
  return changeFromWire(raft.ConfigChange.decode(new NumberReader(toBuffer(bytes))));
}

/** The returned Buffer shares its memory with `bytes`. */
export function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/**
 * Converts a decoded 64-bit field to a number. The field is declared as a number, but may hold a Long object.
 * protobufjs returns a Long with the value 0 for an absent field if the `long` package is installed.
 */
export function toNumber(value: number | null | undefined): number {
  return typeof value === "number" ? value : Number(value ?? 0);
}

const transitions: readonly Transition[] = ["auto", "implicit", "explicit"];
const changeKinds: readonly MemberChange["kind"][] = ["add-voter", "add-learner", "remove", "update"];

function entryToWire(entry: Entry): raft.Entry.$Properties {
  if (entry.kind === "normal") return { term: entry.term, data: entry.data };
  return { term: entry.term, change: changeToWire(entry.change) };
}

function entryFromWire(wire: raft.Entry.$Shape, index: number): Entry {
  const term = toNumber(wire.term);
  if (wire.change) return { kind: "change", index, term, change: changeFromWire(wire.change) };
  return { kind: "normal", index, term, data: wire.data ?? new Uint8Array(0) };
}

function changeToWire(change: ConfigChange): raft.ConfigChange.$Properties {
  return {
    transition: transitions.indexOf(change.transition),
    changes: change.changes.map(({ kind, id, address }) => ({ kind: changeKinds.indexOf(kind), id, address })),
  };
}

function changeFromWire(wire: raft.ConfigChange.$Shape): ConfigChange {
  return {
    transition: decodeEnum(transitions, wire.transition ?? 0),
    changes: (wire.changes ?? []).map(({ kind, id, address }) => ({
      kind: decodeEnum(changeKinds, kind ?? 0),
      id: toNumber(id),
      address: address ?? "",
    })),
  };
}

/**
 * Throws on an unknown enum value. Such a value comes from a newer version, and misinterpreting it would split the
 * cluster.
 */
function decodeEnum<Name>(names: readonly Name[], number: number): Name {
  const name = names[number];
  if (name === undefined) throw new Error(`enum value ${number} is not supported by this version of raft-ts`);
  return name;
}

function voteFromWire(wire: raft.VoteRequest.$Shape): { lastIndex: number; lastTerm: number; forced: boolean } {
  return { lastIndex: toNumber(wire.lastIndex), lastTerm: toNumber(wire.lastTerm), forced: wire.forced ?? false };
}

function voteReplyToWire({ reject, commit, commitTerm }: VoteReply): raft.VoteReply.$Properties {
  return { reject, commit, commitTerm };
}

function voteReplyFromWire(wire: raft.VoteReply.$Shape): Pick<VoteReply, "reject" | "commit" | "commitTerm"> {
  return { reject: wire.reject ?? false, commit: toNumber(wire.commit), commitTerm: toNumber(wire.commitTerm) };
}
