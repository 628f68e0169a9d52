import type * as grpc from "@grpc/grpc-js";
import type { Role } from "../core/types.ts";
import type { FileLayer } from "./files.ts";
import type { OlderKey } from "./keys.ts";

/** A member of the cluster, as all members agree on it. Its id never changes; its address may. */
export interface Member {
  /** From 1 to 2^48 - 1. */
  readonly id: number;
  /** The address that peers connect to, "host:port". */
  readonly address: string;
  /** A learner receives all entries, but has no vote. */
  readonly learner: boolean;
}

/**
 * One committed proposal. Its index is the one that `propose` resolved with. Indexes may have gaps, because the log
 * also holds entries of its own.
 */
export interface AppliedEntry {
  /** Grows from entry to entry, and is the same on every member. */
  readonly index: number;
  /** The term of the leader that wrote it. */
  readonly term: number;
  /** The data that was given to `propose`. It must not be changed. */
  readonly data: Uint8Array;
}

/** The state that the members replicate. It gets committed entries only, each once per process, in the same order. */
export interface StateMachine {
  /**
   * Applies committed entries in order, synchronously. Throwing ends the member: members that differ are worse than a
   * member that stops.
   */
  apply(entries: readonly AppliedEntry[]): void;
  /**
   * Captures the state as of the last entry applied before the call, and then streams it. When it throws, an error is
   * logged, the log keeps the entries that the snapshot would have replaced, and `snapshot` is called again after some
   * more entries.
   */
  snapshot(): AsyncIterable<Uint8Array>;
  /**
   * Receives the snapshot that was just written, read back from disk and cut as `restore` would receive it. Must not
   * change the state. When it throws, the new snapshot is discarded, and the previous snapshot and the log are kept.
   */
  verifySnapshot?(chunks: AsyncIterable<Uint8Array>, index: number): Promise<void>;
  /**
   * Replaces the state with a snapshot that includes all entries up to `index`. Throwing ends the member, because half
   * a state is of no use. If the member stops meanwhile, reading the chunks throws; `stop()` waits until `restore` has
   * returned.
   */
  restore(chunks: AsyncIterable<Uint8Array>, index: number): Promise<void>;
}

/** "warn" and "error" deserve a look, "info" is for elections and snapshots, "debug" for connections. */
export type LogLevel = "debug" | "info" | "warn" | "error";
/** Receives the log messages of a member. Must not throw. */
export type Log = (level: LogLevel, message: string, fields: Record<string, unknown>) => void;

/** A peer's call as the server sees it, with the certificate and the metadata that `authorize` needs. */
export type PeerCall = Pick<grpc.ServerReadableStream<unknown, unknown>, "metadata" | "getPeer" | "getAuthContext">;

/** The options of `startRaft`. The defaults suit a local network. */
export interface RaftOptions {
  /** From 1 to 2^48 - 1. Never use the id of one member again for another. */
  readonly id: number;
  /** The address that peers connect to, "host:port". */
  readonly address: string;
  /** For this member alone; created if it does not exist. It holds everything that the member must not forget. */
  readonly directory: string;
  /** 32 bytes. Log and snapshots are encrypted with keys derived from it. */
  readonly encryptionKey?: Uint8Array;
  /**
   * Keys with which existing files may have been written; "plain" allows files that are not encrypted. A file that
   * needs any other key is refused with KeyMissingError. `keysInUse` tells which keys are still needed.
   */
  readonly olderKeys?: readonly OlderKey[];
  /** For the first start of a new cluster: a list of exactly this member. Ignored when the directory holds state. */
  readonly bootstrap?: readonly Member[];
  /**
   * For the survivor of a cluster whose majority will never come back. Start it with a new `id`, and list here the ids
   * of all members that the cluster had, the survivor's former id among them. It becomes the only member of its
   * cluster, with everything that its log holds, acknowledged or not. Keep the ids here for as long as the other
   * members may return, because they are then told that they were removed. Ignored once `id` is a member.
   */
  readonly formerIds?: readonly number[];
  /** A new state machine, to which nothing was applied. The member restores it from what is on disk. */
  readonly stateMachine: StateMachine;
  /** Called for every connection to a peer, because certificates are renewed while the process runs. */
  readonly channelCredentials: () => grpc.ChannelCredentials;
  /** The name expected in a peer's certificate, if it is not the host in the peer's address. */
  readonly peerName?: (id: number) => string | undefined;
  /** Must throw to refuse a peer's call. `from` is the member id that the peer claims to have. */
  readonly authorize?: (call: PeerCall, from: number) => void;
  /** The length of a tick, in which elections and heartbeats are counted. It must be the same on all members. */
  readonly tickMs?: number;
  /**
   * When members have not heard from the leader for this long, and for a random wait of up to half as much again, they
   * elect another.
   */
  readonly electionTicks?: number;
  /** How often a leader sends heartbeats. Must be less than `electionTicks`. */
  readonly heartbeatTicks?: number;
  /**
   * Lets `readIndex` answer from the leader's lease, without asking a quorum. Only members with this option count for
   * the lease. The price: such a member votes only when an election timeout has passed since it heard from a leader,
   * and since its own start.
   */
  readonly leaseReads?: boolean;
  /** A snapshot is taken after this many entries, or after 64 MiB of them (or the size of the last snapshot, if that is larger). */
  readonly snapshotEntries?: number;
  /** This many entries before a snapshot stay in the log, up to 32 MiB. */
  readonly keepEntries?: number;
  /**
   * Called before every snapshot, for limits that change while the member runs. The result replaces `snapshotEntries`
   * and `keepEntries`; with undefined, these two count.
   */
  readonly logLimits?: () => LogLimits | undefined;
  /** For a slow member that it can reach, a leader keeps more than `keepEntries`, up to this many bytes of entries. */
  readonly keepBytes?: number;
  /**
   * The largest size of a proposal. Entries are sent whole, so the peers' gRPC servers must take messages of this size
   * and 64 KiB more. Without `grpc.max_receive_message_length` a server takes 4 MiB.
   */
  readonly maxProposalBytes?: number;
  /** When this many bytes are written but not committed, later proposals wait in a queue. */
  readonly maxUncommittedBytes?: number;
  /** The size of one preallocated file of the log. */
  readonly segmentBytes?: number;
  /** Receives log messages. By default there is no log. */
  readonly log?: Log;
  /** Replaces the file system of this machine, for tests and measurements. */
  readonly files?: FileLayer;
  /** Called when the disk failed or the state machine threw, so that the member cannot go on. End the process then. */
  readonly onFatal: (error: Error) => void;
}

/** Options that may change while the member runs. */
export interface LogLimits {
  /** A snapshot is taken after this many entries. */
  readonly snapshotEntries: number;
  /** This many entries before a snapshot stay in the log. */
  readonly keepEntries: number;
  /** This many older snapshots stay on disk, unless they are encrypted with an older key. The default is 0. */
  readonly keepSnapshots?: number;
}

/**
 * What a member knows at one moment, which may be out of date. Only a leader that `readIndex` has just confirmed knows
 * the present state.
 */
export interface RaftStatus {
  /** This member's id. */
  readonly id: number;
  /** Grows with every election. */
  readonly term: number;
  /** "leader" or "follower"; "pre-candidate" and "candidate" during an election. Learners are followers. */
  readonly role: Role;
  /** 0 when no leader is known. */
  readonly leaderId: number;
  /** The leader's address, if it is known. */
  readonly leaderAddress?: string;
  /** All entries up to this index are durable on a majority, as far as this member knows. */
  readonly commitIndex: number;
  /** All entries up to this index are in this member's state machine. */
  readonly appliedIndex: number;
  /**
   * `reachable` is set on the leader only: whether it has heard from the member within the last election timeout.
   * `fullDirectory` is the directory of a member that has no space for the log. Such a member is reachable, but does
   * not help to commit. The leader and candidates learn this of every member, a follower only of itself.
   */
  readonly members: readonly (Member & { readonly reachable?: boolean; readonly fullDirectory?: string })[];
  /** The disk has no space for the log. Until it has, this member neither leads nor takes proposals. */
  readonly diskFull: boolean;
}

/** The options of every call that waits. */
export interface CallOptions {
  /** Ends the wait: the call rejects with the signal's reason. What was written already may still take effect. */
  readonly signal?: AbortSignal;
}

/** The options of calls that wait for a new member. */
export interface MembershipOptions extends CallOptions {
  /** How long a new member may take to catch up before it is removed again, in milliseconds. 60,000 by default. */
  readonly catchUpMs?: number;
}

/** One of several membership changes that `changeMembers` makes as one. */
export type MembershipChange =
  | { readonly kind: "add"; readonly id: number; readonly address: string }
  | { readonly kind: "remove"; readonly id: number };

/** The options of `readIndex`. */
export interface ReadOptions extends CallOptions {
  /**
   * "quorum", the default, asks a majority and is correct whatever the clocks do. "lease" needs no round trip while the
   * leader's lease holds, and is correct as long as the speeds of the members' monotonic clocks differ by less than a
   * tenth. Without `leaseReads` it is the same as "quorum".
   */
  readonly consistency?: "quorum" | "lease";
  /**
   * For a follower that reads its own state machine: its id, and the term in its status when it asked. Its question
   * counts as its answer to the leader, so that of three members nobody else is asked. The index may not be applied on
   * the leader yet.
   */
  readonly reader?: { readonly id: number; readonly term: number };
}

/** One running member. */
export interface RaftNode {
  /** What this member knows now. The call costs next to nothing. */
  status(): RaftStatus;
  /**
   * Proposes an entry. Resolves with its index once it is committed and applied on this member. Rejects with
   * NotLeaderError (nothing written), OutcomeUnknownError, ProposalTooLargeError, QueueFullError, DiskFullError,
   * StoppedError, or the signal's reason.
   */
  propose(data: Uint8Array, options?: CallOptions): Promise<number>;
  /** For linearizable reads. Resolves once all that was committed before the call is applied here. Leader only. */
  readIndex(options?: ReadOptions): Promise<number>;
  /**
   * Resolves once all entries up to `index` are in this member's state machine. With an index that a leader's
   * `readIndex` has just resolved with, a follower can answer linearizable reads itself.
   */
  applied(index: number, options?: CallOptions): Promise<void>;
  /** Adds a learner, waits until it has caught up, makes it a voter. Repeating it with the same address is harmless. */
  addMember(member: { readonly id: number; readonly address: string }, options?: MembershipOptions): Promise<void>;
  /** Resolves at once if there is no such member. If a leader removes itself: once it no longer leads. */
  removeMember(id: number, options?: CallOptions): Promise<void>;
  /**
   * Tells all members the new address of a member. That member may listen at both addresses for a while, or move before
   * this call: it tells its address to each peer that it connects to.
   */
  updateMember(member: { readonly id: number; readonly address: string }, options?: CallOptions): Promise<void>;
  /**
   * Makes several changes as one: all new members catch up as learners, then one joint change makes them voters and
   * removes the leaving members. Resolves once that is complete. All or nothing, except that learners stay when the
   * signal fires early.
   */
  changeMembers(changes: readonly MembershipChange[], options?: MembershipOptions): Promise<void>;
  /** Hands the leadership to `to`, or to the reachable voter with the most entries. Resolves once that member leads. */
  transferLeadership(to?: number, options?: CallOptions): Promise<void>;
  /**
   * Changes the encryption key. Before you call this, make sure that the next start of the member will get the new key:
   * once this resolves, every new file is encrypted with it. Files with older keys are replaced as soon as their
   * entries are applied.
   */
  rotateKey(newKey: Uint8Array, options?: CallOptions): Promise<void>;
  /**
   * Names of the keys that a restart would need, the current one first; "plain" stands for no encryption. `nameOfKey`
   * of "raft-ts/keys" tells the name of a key.
   */
  keysInUse(): readonly string[];
  /** "status": role, term, leader, members or diskFull changed. "removed": this member is no longer in the cluster. */
  on(event: "status", listener: (status: RaftStatus) => void): () => void;
  /** Returns a function that removes the listener. Listeners must not throw. */
  on(event: "removed", listener: () => void): () => void;
  /** Stops this member, with a clean mark in its log. Waiting calls reject. Closing the gRPC server is left to you. */
  stop(): Promise<void>;
}
