import type { Instant } from "../../base/clock.ts";
import type { ClusterEncryption } from "../network/encryption.ts";
import type { ClusterId, NodeId, ServiceId } from "../shared/id.ts";
import type { ClockJump } from "./clock-jump.ts";
import type { Generation, ReplacedManager } from "./generation.ts";
import type { Labels, Meta } from "./meta.ts";
import type { OidcProvider } from "./oidc.ts";

/** The format of the rows that this version writes. `manager/store/migration/` converts older rows. */
export const stateFormat = 2;

/** The singleton object that holds cluster-wide settings and state. */
export interface Cluster {
  readonly id: ClusterId;
  readonly meta: Meta;
  /** Lower than `stateFormat` until a leader has completed the migration with `migrateState`. */
  readonly format: number;
  readonly spec: SwarmSpec;
  readonly rootCa: RootCa;
  /** The new root CA during a CA rotation. */
  readonly nextRoot?: NextRoot;
  /** Previous root CAs that nodes or clients may still trust, oldest first. */
  readonly formerRoots?: readonly PreviousRoot[];
  /**
   * During a CA rotation, nodes spread their certificate renewals over this time window. Absent until the first CA
   * rotation.
   */
  readonly rootMoveMs?: number;
  readonly joinTokens: { readonly worker: string; readonly manager: string };
  /** The tokens from which other secrets are derived. Absent until the removal of a node replaces `joinTokens`. */
  readonly parentTokens?: Cluster["joinTokens"];
  /** Signs volume marks. Read this field through `getMarkKey`. */
  readonly markKey?: string;
  readonly derivedTokens?: readonly DerivedToken[];
  readonly oidc?: OidcProvider;
  readonly defaultAddressPool: readonly string[];
  readonly subnetSize: number;
  readonly dataPathPort: number;
  /**
   * The /16 address pool from which each node gets a /24 for its gateway network. When the pool is full, the next /16
   * blocks are used.
   */
  readonly meshPool: string;
  readonly encryption?: ClusterEncryption;
  /**
   * Set when the certificate lifetime is shortened. By this time, all certificates that were issued with the previous,
   * longer lifetime will have expired.
   */
  readonly olderCertificatesUntil?: Instant;
  /**
   * Unlock keys, newest first. Previous keys are kept even when autolock is off, because a manager that was offline
   * during a key rotation still needs its old key.
   */
  readonly unlockKeys?: readonly string[];
  /**
   * The newest unlock key that was shown to a user. Managers start to encrypt their state with a key only after it has
   * been shown. Otherwise, a power failure could leave them locked with a key that no user has. The value is empty
   * after autolock is disabled.
   */
  readonly toldUnlockKey?: string;
  /**
   * Set when a backup is restored, and cleared when a user resumes the schedules. While this field is set, scheduled
   * jobs are suspended, so that a test restore has no side effects.
   */
  readonly schedulesSuspendedAt?: Instant;
  /** Set by `machine init --restore`, with the services that it has stopped and the backup's nodes, until `swarm resume`. */
  readonly rebuild?: { readonly serviceIds: readonly ServiceId[]; readonly nodeIds: readonly NodeId[] };
  /** Set when a backup is restored, and cleared by `swarm resume`. Until then, the cluster may be a drill. */
  readonly restoredAt?: Instant;
  /** Absent until the first recovery. Read this field through `getGeneration`. */
  readonly generation?: Generation;
  readonly replacedManagers?: readonly ReplacedManager[];
  /** The last few forward jumps of the leader's time, oldest first. */
  readonly clockJumps?: readonly ClockJump[];
  /** The nodes that were removed from the cluster. Managers reject their certificates until the certificates expire. */
  readonly removedNodes: readonly { readonly id: NodeId; readonly until: Instant }[];
}

/**
 * The settings of a join token that assigns node labels or has an expiry time. The token itself is not stored. It is
 * derived from its random `id` and the parent token for the role, so `join-token --rotate` also revokes the derived token.
 */
export interface DerivedToken {
  readonly id: string;
  readonly role: keyof Cluster["joinTokens"];
  readonly labels: Labels;
  /** Set if the token expires. */
  readonly createdAt?: Instant;
  readonly expiresAt?: Instant;
}

export function getParentTokens({ parentTokens, joinTokens }: Cluster): Cluster["joinTokens"] {
  return parentTokens ?? joinTokens;
}

/** A root CA certificate and key in PEM format. The key is empty if it is held by an external CA. */
export interface RootCa {
  readonly certificate: string;
  readonly key: string;
}

export interface NextRoot extends RootCa {
  /**
   * The new root CA's certificate, cross-signed by the current root CA. It is needed by nodes and clients that do not
   * trust the new root CA yet.
   */
  readonly crossSigned: string;
}

interface PreviousRoot {
  readonly certificate: string;
  /** The certificate of the next root CA, cross-signed by this root CA. */
  readonly successor: string;
}

/** User-configurable cluster settings, using Docker's field names. Durations are in nanoseconds. */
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
  /** Changing this value triggers a CA rotation. */
  readonly ForceRotate?: number;
  readonly ExternalCAs?: readonly ExternalCa[];
  /** A user-supplied root CA certificate and key. They appear only in requests and are never stored in the spec. */
  readonly SigningCACert?: string;
  readonly SigningCAKey?: string;
}

/** An external service that signs certificates on behalf of the managers. */
export interface ExternalCa {
  readonly Protocol: "cfssl";
  readonly URL: string;
  readonly Options?: Labels;
  /**
   * The root CA certificate that the external CA's certificates chain to. Defaults to the swarm's current root
   * certificate.
   */
  readonly CACert?: string;
}
