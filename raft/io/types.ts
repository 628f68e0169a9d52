import type * as grpc from "@grpc/grpc-js";
import type { Role } from "../core/types.ts";
import type { FileLayer } from "./files.ts";
import type { OlderKey } from "./keys.ts";

/** A member in the cluster configuration. Its ID never changes, but its address may. */
export interface Member {
  /** The member ID, from 1 to 2^48 - 1. */
  readonly id: number;
  /** The address that peers connect to, "host:port". */
  readonly address: string;
  /** A learner receives all entries, but has no vote. */
  readonly learner: boolean;
}

/**
 * A committed proposal. `index` is the value that `propose` returned. Indexes may have gaps, because the log also
 * contains internal entries.
 */
export interface AppliedEntry {
  /** The log index. It is strictly increasing, and the same on every member. */
  readonly index: number;
  /** The term of the leader that wrote the entry. */
  readonly term: number;
  /** The data that was passed to `propose`. Do not modify it. */
  readonly data: Uint8Array;
}

/**
 * The replicated state machine. It receives each committed entry once per process, in the same order on every member.
 */
export interface StateMachine {
  /**
   * Applies committed entries synchronously and in order. If this method throws, the member stops, because continuing
   * could make its state differ from the other members' state.
   */
  apply(entries: readonly AppliedEntry[]): void;
  /**
   * Captures the state as of the last applied entry, and then streams it. If this method throws, the error is logged
   * and the log is not compacted. The method is called again after more entries have been applied.
   */
  snapshot(): AsyncIterable<Uint8Array>;
  /**
   * Verifies a newly written snapshot. The snapshot is read back from disk and passed in chunks, as for `restore`. This
   * method must not modify the state. If it throws, the new snapshot is discarded, and the previous snapshot and the
   * log are kept.
   */
  verifySnapshot?(chunks: AsyncIterable<Uint8Array>, index: number): Promise<void>;
  /**
   * Replaces the state with a snapshot that includes all entries up to `index`. If this method throws, the member
   * stops, because a partially restored state is unusable. If the member stops during a restore, the `chunks` iterator
   * throws, and `stop()` waits for `restore` to return.
   */
  restore(chunks: AsyncIterable<Uint8Array>, index: number): Promise<void>;
}

/** "warn" and "error" need attention, "info" covers elections and snapshots, and "debug" covers connections. */
export type LogLevel = "debug" | "info" | "warn" | "error";
/** Receives the log messages of a member. Must not throw. */
export type Log = (level: LogLevel, message: string, fields: Record<string, unknown>) => void;

/** The server side of a peer's call. It provides the certificate and metadata for the `authorize` callback. */
export type PeerCall = Pick<grpc.ServerReadableStream<unknown, unknown>, "metadata" | "getPeer" | "getAuthContext">;

/** The format of the entries and snapshots that a member's state machine writes. */
export interface DataFormat {
  /** The newest format that this member reads, and the format of its snapshots. The first format is 1. */
  readonly version: number;
  /** Returns the format of a proposal. */
  getVersion(data: Uint8Array): number;
}

/** The options of `startRaft`. The defaults suit a local network. */
export interface RaftOptions {
  /** This member's ID, from 1 to 2^48 - 1. Never reuse an ID for another member. */
  readonly id: number;
  /** The address that peers connect to, "host:port". */
  readonly address: string;
  /** The data directory for this member's persistent state. It is created if needed and must not be shared. */
  readonly directory: string;
  /** A 32-byte key. The log and the snapshots are encrypted with keys derived from this key. */
  readonly encryptionKey?: Uint8Array;
  /**
   * Previous keys that are needed to read existing files. Include "plain" to allow unencrypted files. If a file needs a
   * key that is not listed, a KeyMissingError is thrown. `keysInUse` reports which keys are still needed.
   */
  readonly olderKeys?: readonly OlderKey[];
  /**
   * Bootstraps a new cluster on the first start. Must list only this member. Ignored if the directory already holds
   * state.
   */
  readonly bootstrap?: readonly Member[];
  /**
   * Forces a new cluster after a permanent loss of quorum. Start the surviving member with a new `id`, and list the IDs
   * of all previous members here, including the survivor's previous ID. The survivor becomes the only member and
   * commits its whole log, including unacknowledged entries.
   *
   * Keep this option set as long as old members might reconnect, so that they are notified of their removal. This is
   * safe across restarts: no new cluster is forced if `id` is already a member.
   */
  readonly formerIds?: readonly number[];
  /** An empty state machine. The member restores it from disk. */
  readonly stateMachine: StateMachine;
  /**
   * Protects members with an older format during an upgrade. They receive the log only up to the first entry that they
   * cannot read, and no snapshots. A member without this option has format 1.
   */
  readonly dataFormat?: DataFormat;
  /** Called for every connection to a peer, because certificates are renewed while the process runs. */
  readonly channelCredentials: () => grpc.ChannelCredentials;
  /** Returns the name that a peer's certificate must contain. The default is the host in the peer's address. */
  readonly peerName?: (id: number) => string | undefined;
  /**
   * Authorizes a peer's call. Throw an error to reject the call. `from` is the member ID that the peer claims to have.
   */
  readonly authorize?: (call: PeerCall, from: number) => void;
  /**
   * The duration of a tick, which is the unit for election timeouts and heartbeats. Must be the same on all members.
   */
  readonly tickMs?: number;
  /**
   * The election timeout in ticks. Members start an election after this long without leader contact, plus up to 50%
   * random jitter.
   */
  readonly electionTicks?: number;
  /** The heartbeat interval in ticks. Must be less than `electionTicks`. */
  readonly heartbeatTicks?: number;
  /**
   * Lets `readIndex` use the leader's lease instead of contacting a quorum. Only members with this option enabled grant
   * leases. Such a member denies votes for one election timeout after each contact with the leader, and also after it
   * starts.
   */
  readonly leaseReads?: boolean;
  /**
   * A snapshot is taken after this many entries. It is taken earlier if the total size of the new entries reaches 64
   * MiB or the size of the last snapshot, whichever is larger.
   */
  readonly snapshotEntries?: number;
  /**
   * The number of entries before the snapshot index that are kept in the log. At most 32 MiB of such entries are kept.
   */
  readonly keepEntries?: number;
  /**
   * Called before every snapshot, so that the limits can change at run time. If the callback returns a value, that
   * value overrides `snapshotEntries` and `keepEntries`.
   */
  readonly logLimits?: () => LogLimits | undefined;
  /**
   * In addition to `keepEntries`, a leader keeps up to this many bytes of entries for members that are slow but
   * reachable.
   */
  readonly keepBytes?: number;
  /**
   * The maximum size of a proposal. Entries are never split, so the peers' gRPC servers must accept messages of this
   * size plus 64 KiB. The default for `grpc.max_receive_message_length` is 4 MiB.
   */
  readonly maxProposalBytes?: number;
  /** When the uncommitted entries reach this many bytes, further proposals wait in a queue. */
  readonly maxUncommittedBytes?: number;
  /** The size of a preallocated log segment. */
  readonly segmentBytes?: number;
  /** Receives log messages. By default, nothing is logged. */
  readonly log?: Log;
  /** Overrides the file system, for tests and benchmarks. */
  readonly files?: FileLayer;
  /**
   * Called when the member must stop because the disk failed, its log is outdated or the state machine threw an error. The process should
   * then exit.
   */
  readonly onFatal: (error: Error) => void;
}

/** Options that may change while the member runs. */
export interface LogLimits {
  /** A snapshot is taken after this many entries. */
  readonly snapshotEntries: number;
  /** The number of entries before the snapshot index that are kept in the log. */
  readonly keepEntries: number;
  /**
   * The number of older snapshots to keep on disk. Snapshots that are encrypted with an older key are never kept. The
   * default is 0.
   */
  readonly keepSnapshots?: number;
}

/**
 * A member's current view of the cluster, which may be stale. The status is authoritative only on the leader,
 * immediately after a successful `readIndex` call.
 */
export interface RaftStatus {
  /** This member's ID. */
  readonly id: number;
  /** The current term, which increases with every election. */
  readonly term: number;
  /** "leader" or "follower"; "pre-candidate" and "candidate" during an election. Learners are followers. */
  readonly role: Role;
  /** 0 when no leader is known. */
  readonly leaderId: number;
  /** The leader's address, if it is known. */
  readonly leaderAddress?: string;
  /** The highest index that this member knows to be committed. */
  readonly commitIndex: number;
  /** All entries up to this index are in this member's state machine. */
  readonly appliedIndex: number;
  /** The last entry of this member's log. The log with the higher term, or else the higher index, is more up to date. */
  readonly lastEntry: { readonly term: number; readonly index: number };
  /**
   * The members of the cluster.
   *
   * `reachable` is set only on the leader. It is true if the member has responded within the last election timeout.
   *
   * `fullDirectory` is set to a member's data directory if that member's disk is full. Such a member is reachable, but
   * does not help to commit entries. Leaders and candidates report this field for every member, and followers report it
   * only for themselves.
   *
   * `hasOlderFormat` is set if the member has announced an older `dataFormat` than this member's.
   */
  readonly members: readonly (Member & {
    readonly reachable?: boolean;
    readonly fullDirectory?: string;
    readonly hasOlderFormat?: true;
  })[];
  /** The last index that each member has saved, by ID. Set only on the leader. Omits members that await a snapshot. */
  readonly matchIndexes?: Readonly<Record<number, number>>;
  /** True while the disk has no space for the log. This member then cannot be leader or accept proposals. */
  readonly diskFull: boolean;
  /**
   * Set on two members if the first was elected although it lacks entries that the second has committed, because a
   * quorum was restored from older copies. The outdated member steps down, and is not elected again until it restarts.
   */
  readonly conflict?: { readonly outdatedId: number; readonly newerId: number };
}

/** Options for all asynchronous calls. */
export interface CallOptions {
  /**
   * Stops waiting for the result. The call then rejects with the signal's reason. An entry that was already written may
   * still take effect.
   */
  readonly signal?: AbortSignal;
}

/** The options of calls that wait for a new member. */
export interface MembershipOptions extends CallOptions {
  /**
   * The time in milliseconds that a new member has to catch up. If it takes longer, it is removed from the cluster. The
   * default is 60,000.
   */
  readonly catchUpMs?: number;
}

/** One of the membership changes that `changeMembers` applies atomically. */
export type MembershipChange =
  | { readonly kind: "add"; readonly id: number; readonly address: string }
  /** Adds a member that stays a learner, or turns a voter into a learner. */
  | { readonly kind: "add-learner"; readonly id: number; readonly address: string }
  | { readonly kind: "remove"; readonly id: number };

/** The options of `readIndex`. */
export interface ReadOptions extends CallOptions {
  /**
   * "quorum" (the default) confirms leadership with a majority and does not depend on clocks. "lease" avoids that round
   * trip while the leader's lease is valid. It is correct as long as the members' monotonic clocks drift by less than
   * 10%. If `leaseReads` is disabled, "lease" behaves like "quorum".
   */
  readonly consistency?: "quorum" | "lease";
  /**
   * Set this option when serving a read for a follower. Pass the follower's ID and the term in which it sent the
   * request. The request proves that the follower still accepts this leader, which saves a round trip in a three-member
   * cluster. With this option, the call may return an index that the leader has not applied yet.
   */
  readonly reader?: { readonly id: number; readonly term: number };
}

/** A running Raft member. */
export interface RaftNode {
  /** Returns this member's current status. This call is cheap. */
  status(): RaftStatus;
  /**
   * Proposes an entry. Resolves with its index once it is committed and applied on this member. Rejects with
   * NotLeaderError (nothing written), OutcomeUnknownError, ProposalTooLargeError, QueueFullError, DiskFullError,
   * StoppedError, or the signal's reason.
   */
  propose(data: Uint8Array, options?: CallOptions): Promise<number>;
  /**
   * Prepares a linearizable read. Resolves once this member has applied every entry that was committed before the call.
   * Only the leader supports this call.
   */
  readIndex(options?: ReadOptions): Promise<number>;
  /**
   * Resolves once this member has applied all entries up to `index`. To serve a linearizable read on a follower, get an
   * index from the leader's `readIndex`, and wait for it with this method.
   */
  applied(index: number, options?: CallOptions): Promise<void>;
  /**
   * Adds a learner, waits until it has caught up, and promotes it to a voter. Repeating the call with the same address
   * is safe.
   */
  addMember(member: { readonly id: number; readonly address: string }, options?: MembershipOptions): Promise<void>;
  /**
   * Removes a member. Resolves immediately if the member does not exist. If the leader removes itself, the call
   * resolves after the leader has stepped down.
   */
  removeMember(id: number, options?: CallOptions): Promise<void>;
  /**
   * Updates a member's address in the configuration. The member may listen on both the old and the new address for a
   * while. The member may also switch to the new address before this call, because it advertises its address to each
   * peer that it connects to.
   */
  updateMember(member: { readonly id: number; readonly address: string }, options?: CallOptions): Promise<void>;
  /**
   * Applies several changes atomically: new members catch up as learners, and then one joint change promotes them and
   * removes the departing members. Resolves once that is complete. If the signal aborts early, the added learners
   * remain.
   */
  changeMembers(changes: readonly MembershipChange[], options?: MembershipOptions): Promise<void>;
  /**
   * Transfers leadership to `to`, or to the most up-to-date reachable voter. Resolves once that member is the leader.
   */
  transferLeadership(to?: number, options?: CallOptions): Promise<void>;
  /**
   * Rotates the encryption key. Store the new key durably before calling this method, because all new files use that
   * key once the call resolves. Files that use older keys are replaced as soon as their entries are applied.
   */
  rotateKey(newKey: Uint8Array, options?: CallOptions): Promise<void>;
  /**
   * Returns the names of the keys that a restart would need, with the current key first. "plain" means unencrypted. Use
   * `nameOfKey` from "raft-ts/keys" to get the name of a key.
   */
  keysInUse(): readonly string[];
  /**
   * Adds a listener. "status" is emitted when the role, term, leader, members or `diskFull` change. "removed" is
   * emitted when this member is no longer in the cluster.
   */
  on(event: "status", listener: (status: RaftStatus) => void): () => void;
  /** Returns a function that removes the listener. Listeners must not throw. */
  on(event: "removed", listener: () => void): () => void;
  /**
   * Stops this member and writes a clean-shutdown marker to its log. Pending calls reject. The caller must close the
   * gRPC server.
   */
  stop(): Promise<void>;
}
