/** The member ID that means "no member". */
export const nobody = 0;

/** Learners are followers that have no vote. */
export type Role = "follower" | "pre-candidate" | "candidate" | "leader";

/**
 * The part of a configuration change that affects one member. The `address` field is for the caller, and the core
 * ignores it.
 */
export interface MemberChange {
  readonly kind: "add-voter" | "add-learner" | "remove" | "update";
  readonly id: number;
  readonly address: string;
}

/**
 * How a configuration change uses joint consensus. `auto` uses joint consensus only if several members change.
 * `implicit` and `explicit` always use it. With `explicit`, leaving the joint configuration requires a separate change.
 */
export type Transition = "auto" | "implicit" | "explicit";

/** A configuration change. An empty `changes` list makes the cluster exit the joint configuration. */
export interface ConfigChange {
  readonly transition: Transition;
  readonly changes: readonly MemberChange[];
}

/** A proposed entry that has no index or term yet. */
export type Proposal =
  | { readonly kind: "normal"; readonly data: Uint8Array }
  | { readonly kind: "change"; readonly change: ConfigChange };

/** A log entry. If two logs have an entry with the same index and term, they are identical up to that entry. */
export type Entry = Proposal & { readonly index: number; readonly term: number };

/**
 * The state, other than log entries, that must survive a crash. The term and the vote are saved before this member
 * sends any message that depends on them.
 */
export interface HardState {
  readonly term: number;
  readonly vote: number;
  readonly commit: number;
}

/** Volatile state that does not need to survive a crash. */
export interface SoftState {
  readonly leader: number;
  readonly role: Role;
}

/** A configuration as sorted arrays, for snapshots. `outgoing` is empty unless a joint change is in progress. */
export interface ConfigState {
  readonly voters: readonly number[];
  readonly outgoing: readonly number[];
  readonly learners: readonly number[];
  readonly learnersNext: readonly number[];
  readonly autoLeave: boolean;
}

/** Identifies a snapshot. The snapshot's bytes never pass through the core. */
export interface SnapshotMark {
  readonly index: number;
  readonly term: number;
  readonly config: ConfigState;
}

interface Addressed {
  readonly from: number;
  readonly to: number;
  readonly term: number;
}

/**
 * AppendEntries: the entries after `previousIndex`, and the leader's commit index. An empty append only carries the
 * commit index.
 */
export interface Append extends Addressed {
  readonly kind: "append";
  /** Set if the leader is the only voter. */
  readonly isSoleVoter?: true;
  readonly previousIndex: number;
  readonly previousTerm: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
}

/**
 * The response to an Append. In a rejection, `index` is the rejected `previousIndex`, and `hintIndex` and `hintTerm`
 * give the last position where the logs may match.
 */
export interface AppendReply extends Addressed {
  readonly kind: "append-reply";
  readonly index: number;
  readonly reject: boolean;
  readonly hintIndex: number;
  readonly hintTerm: number;
  /** Set on a rejection if the leader lacks an entry that the sender has committed. See restored-disk.ts. */
  readonly isAhead?: true;
}

/** Two members whose committed entries contradict each other, because a disk was restored from an older copy. */
export interface LogConflict {
  /** The member that was elected although it lacks committed entries. */
  readonly outdatedId: number;
  /** The member that has those entries. */
  readonly newerId: number;
}

/** `read` is the sequence number of the newest pending read or heartbeat round, or 0. The reply echoes this number. */
export interface Heartbeat extends Addressed {
  readonly kind: "heartbeat";
  readonly commit: number;
  /** The term of the entry at `commit`. Absent if the leader has compacted that entry. */
  readonly commitTerm?: number;
  readonly read: number;
}

/**
 * If `promise` is true, the sender grants a lease: it will not vote for another member for one election timeout after
 * receiving the heartbeat.
 */
export interface HeartbeatReply extends Addressed {
  readonly kind: "heartbeat-reply";
  readonly read: number;
  readonly promise: boolean;
}

/** `forced` marks a leadership transfer. Members honor such a request even if they have an active leader. */
export interface VoteRequest extends Addressed {
  readonly kind: "vote" | "pre-vote";
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly forced: boolean;
}

/**
 * A rejection carries the index and term of the sender's last committed entry. Both are 0 in a granted vote. A granted
 * pre-vote is not binding.
 */
export interface VoteReply extends Addressed {
  readonly kind: "vote-reply" | "pre-vote-reply";
  readonly reject: boolean;
  readonly commit: number;
  readonly commitTerm: number;
}

/** The snapshot data is transferred separately. The core receives this message once the transfer is complete. */
export interface InstallSnapshot extends Addressed {
  readonly kind: "snapshot";
  readonly snapshot: SnapshotMark;
}

/** Instructs the target of a leadership transfer to campaign immediately. */
export interface TimeoutNow extends Addressed {
  readonly kind: "timeout-now";
}

/** The messages that members send each other. */
export type Message =
  | Append
  | AppendReply
  | Heartbeat
  | HeartbeatReply
  | VoteRequest
  | VoteReply
  | InstallSnapshot
  | TimeoutNow;

/** The read requested with `id` can be served once the state machine has applied `index`. */
export interface ReadPoint {
  readonly id: number;
  readonly index: number;
}

/**
 * A batch of effects that the caller must perform, in this order:
 * 1. Send `messages`.
 * 2. Save `hard`, `snapshot` and `entries`, after the data of all earlier batches. Call fdatasync if `mustSync` is set.
 * 3. Send `messagesAfterSave` and call `saved(sequence)`. Non-binding messages (pre-vote responses) may be sent before
 *   the save.
 * 4. Apply `committed`, and call `applied(committed)`.
 */
export interface Ready {
  readonly sequence: number;
  readonly soft: SoftState | undefined;
  readonly hard: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot: SnapshotMark | undefined;
  readonly mustSync: boolean;
  readonly messages: readonly Message[];
  readonly messagesAfterSave: readonly Message[];
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadPoint[];
  /**
   * All messages that must wait until this batch is saved, in order. The list contains `messagesAfterSave`, and the
   * votes and acknowledgements that this member sends to itself. Do not send messages from this list: send
   * `messagesAfterSave` instead. The core delivers the self-addressed messages when `saved` is called.
   */
  readonly promises: readonly Message[];
}

/** The reason why a proposal was rejected. Nothing was written in any of these cases. */
export type Refusal =
  | "not-leader"
  | "not-member"
  | "transferring"
  | "too-large"
  | "full"
  | "change-pending"
  | "invalid";

/** `firstIndex` is the index of the first proposal. The remaining proposals have consecutive indexes. */
export type ProposalResult =
  | { readonly kind: "appended"; readonly firstIndex: number }
  | { readonly kind: "refused"; readonly refusal: Refusal; readonly detail: string };

/** The options of a RaftCore: size limits and protocol variants. */
export interface CoreOptions {
  /** This member's ID, at least 1. */
  readonly id: number;
  /** The election timeout in ticks. The randomized timeout passed to `tick` determines the actual wait. */
  readonly electionTicks: number;
  /**
   * The maximum factor by which timeouts are extended when heartbeats and responses arrive late, as on CPU-starved
   * hosts. The default is 1, which disables the extension.
   */
  readonly slownessMax?: number;
  /** The heartbeat interval in ticks. Must be less than `electionTicks`. */
  readonly heartbeatTicks: number;
  /**
   * Enables pre-vote: a member checks that it could win before it increments its term, to avoid disrupting the cluster.
   */
  readonly preVote: boolean;
  /**
   * Enables CheckQuorum: a leader steps down if a quorum stops responding, and members deny votes while their leader is
   * active.
   */
  readonly checkQuorum: boolean;
  /**
   * The lease duration in ticks, or 0 to disable leases. After a quorum has confirmed the leader, the leader serves
   * reads locally for this long. The duration plus the possible clock drift must be less than `electionTicks`.
   *
   * With leases enabled, a member denies votes to other candidates for `electionTicks` after each contact with the
   * leader, and also after it starts.
   */
  readonly leaseTicks: number;
  /**
   * Between two periodic heartbeats, sends the heartbeats for further reads only to the quorum that responded first.
   * By default, every read sends a heartbeat to all members.
   */
  readonly usesFastestReadQuorum?: boolean;
  /**
   * Controls when a leader steps down once it is no longer a voter. "never": only when another member is elected.
   * "at-once": immediately, even if the leader has entries that no other member has. "after-handover": once a successor
   * has caught up.
   */
  readonly stepDownOnRemoval: "never" | "at-once" | "after-handover";
  /**
   * Whether `propose` validates configuration changes. Set this to false if the caller validates changes when it
   * applies them, and passes only valid changes to `applyChange`.
   */
  readonly checkChanges: boolean;
  /**
   * If true, a Ready batch may list an entry as `committed` before that entry has been saved. Enable this option only
   * if the caller always saves a batch before applying it.
   */
  readonly applyUnsaved: boolean;
  /** Maximum size of the entries in one append. At least one entry is always sent, regardless of its size. */
  readonly maxMessageBytes: number;
  /** Maximum number of in-flight appends per member. */
  readonly maxInflight: number;
  /** Maximum size of in-flight entries per member. */
  readonly maxInflightBytes: number;
  /** Maximum total size of uncommitted proposals. The limit does not apply while nothing is uncommitted. */
  readonly maxUncommittedBytes: number;
  /** Maximum size of a single proposal. */
  readonly maxProposalBytes: number;
  /**
   * Maximum total size of the entries that were returned in `committed` but are not yet applied. At least one entry is
   * always returned, regardless of its size.
   */
  readonly maxApplyBytes: number;
}

/** The state that the caller loaded from disk. `entries` must be contiguous with `base`. */
export interface SavedState {
  readonly hard: HardState;
  /** The index and term of the entry that precedes the first entry in `entries`. */
  readonly base: { readonly index: number; readonly term: number };
  readonly entries: readonly Entry[];
  /** All entries up to this index are already in the state machine. */
  readonly applied: number;
  /** The configuration as of `applied`. */
  readonly config: ConfigState;
  /** The newest snapshot that can be sent, if there is one. */
  readonly snapshot: SnapshotMark | undefined;
}
