import type { Instant } from "../base/clock.ts";
import type { ClusterId, NodeId } from "../base/id.ts";
import type { ClusterEncryption } from "./encryption.ts";
import type { Labels, Meta } from "./meta.ts";

/** The one row that holds what belongs to the cluster as a whole. */
export interface Cluster {
  readonly id: ClusterId;
  readonly meta: Meta;
  readonly spec: SwarmSpec;
  readonly rootCa: RootCa;
  /** The root that nodes are moving to, while the root certificate changes. */
  readonly nextRoot?: NextRoot;
  /** Former roots that somebody may still trust, the oldest first. */
  readonly formerRoots?: readonly FormerRoot[];
  /**
   * Set since the root certificate was changed for the first time: nodes spread their requests for new certificates over
   * this time.
   */
  readonly rootMoveMs?: number;
  readonly joinTokens: { readonly worker: string; readonly manager: string };
  readonly defaultAddressPool: readonly string[];
  readonly subnetSize: number;
  readonly dataPathPort: number;
  /** Every node gets a /24 of this /16 for its gateway network. When the /16 is full, the next ones are used. */
  readonly meshPool: string;
  readonly encryption?: ClusterEncryption;
  /** When the last certificates expire that were issued before the expiry was shortened. Absent if it never was. */
  readonly olderCertificatesUntil?: Instant;
  /** Unlock keys, the newest first. Former ones stay, even without autolock, for managers that were away when the key changed. */
  readonly unlockKeys?: readonly string[];
  /**
   * The newest of them that a user was told. Managers lock their disks with no key that nobody knows: after a power failure, it would be lost
   * with them. Empty when autolock has ended.
   */
  readonly toldUnlockKey?: string;
  /** Set by a restore, until a user confirms it. No scheduled job starts meanwhile, so that a drill has no side effects. */
  readonly schedulesSuspendedAt?: Instant;
  /** Removed nodes, whose certificates are refused until they would have expired. */
  readonly removedNodes: readonly { readonly id: NodeId; readonly until: Instant }[];
}

/** A root certificate and its key, both PEM. The key is empty if only an external CA has it. */
export interface RootCa {
  readonly certificate: string;
  readonly key: string;
}

export interface NextRoot extends RootCa {
  /** Its certificate as the current root has signed it, for nodes and clients that trust only that one. */
  readonly crossSigned: string;
}

interface FormerRoot {
  readonly certificate: string;
  /** The certificate of the root that followed, signed by this one. */
  readonly successor: string;
}

/** The settings that a user makes, with Docker's names; durations are nanoseconds. */
export interface SwarmSpec {
  readonly Name: string;
  readonly Labels: Labels;
  readonly Orchestration: { readonly TaskHistoryRetentionLimit: number };
  readonly Raft: {
    readonly SnapshotInterval: number;
    readonly KeepOldSnapshots: number;
    readonly LogEntriesForSlowFollowers: number;
    readonly ElectionTick: number;
    readonly HeartbeatTick: number;
  };
  readonly Dispatcher: { readonly HeartbeatPeriod: number };
  readonly CAConfig: CaConfig;
  readonly TaskDefaults: { readonly LogDriver?: { readonly Name?: string; readonly Options?: Labels } };
  readonly EncryptionConfig: { readonly AutoLockManagers: boolean };
}

export interface CaConfig {
  readonly NodeCertExpiry: number;
  /** Each change asks for a new root certificate. */
  readonly ForceRotate?: number;
  readonly ExternalCAs?: readonly ExternalCa[];
  /** A root certificate that the user brings, and its key. They are in requests only, never in a row. */
  readonly SigningCACert?: string;
  readonly SigningCAKey?: string;
}

/** A service that signs certificates instead of the managers. */
export interface ExternalCa {
  readonly Protocol: "cfssl";
  readonly URL: string;
  readonly Options?: Labels;
  /** The root certificate that it signs for; the swarm's current one if absent. */
  readonly CACert?: string;
}
