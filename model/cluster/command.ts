import type { NetworkSpec } from "../network/network.ts";
import type {
  CertificateRecord,
  ManagerRecord,
  NodeDescription,
  NodeSpec,
  Role,
  TlsDescription,
} from "../node/node.ts";
import type { ComposeOrigin } from "../service/compose-origin.ts";
import type { SecretOrConfigSpec } from "../service/secret.ts";
import type { NetworkAttachmentConfig, ServiceSpec } from "../service/spec.ts";
import type { ClusterId, ConfigId, GrantId, NetworkId, NodeId, SecretId, ServiceId, TaskId } from "../shared/id.ts";
import type { PortBinding } from "../task/standalone.ts";
import type { Caller, Grant, SessionRequest } from "./access.ts";
import type { DeniedRequest } from "./audit.ts";
import type { Cluster, SwarmSpec } from "./cluster.ts";
import type { IdempotencyKey } from "./idempotency.ts";
import type { Labels } from "./meta.ts";
import type { OidcProvider } from "./oidc.ts";
import type { RootChange } from "./root-ca.ts";
import type { VolumeInventory } from "./volume.ts";

/*
 * A request to the leader. It comes either from a user through the API, or from a node that is joining or renewing its
 * certificate. The specs in a command are already parsed. They may still refer to networks and secrets by name in the
 * fields where Docker resolves names on the server.
 */

export type Command = CommandTypes[keyof CommandTypes] & CommandEnvelope;

/**
 * Each feature adds its commands to this interface with `declare module`.
 *
 * @public knip does not count a module augmentation as a use of the export.
 */
export interface CommandTypes {
  readonly core: CoreCommand;
}

export interface CommandEnvelope {
  readonly key?: IdempotencyKey;
  /** The name of the requesting user. Absent for commands that managers and nodes issue automatically. */
  readonly by?: string;
  /** Set if the managers issue the command automatically, although `by` names a cause or an earlier request's user. */
  readonly isAutomatic?: true;
  /** The origin of the user's request, if known. */
  readonly askedFrom?: string;
  /** The permissions to enforce. Absent for admins, and for commands that managers and nodes issue automatically. */
  readonly caller?: Caller;
  /** The names of the losses that the user accepts. */
  readonly accept?: readonly string[];
  /** Set if the client shows a refusal for losses as a prompt. The audit log then omits that refusal. */
  readonly promptsForLosses?: true;
}

export type CoreCommand =
  | {
      readonly kind: "createService";
      readonly spec: ServiceSpec;
      readonly registryAuth?: string;
      readonly overwrite?: boolean;
      /** Set for a step of a stack revision, whose services were checked against each other. */
      readonly isStackRevision?: true;
      readonly composeFile?: ComposeOrigin;
      /**
       * The digest of the spec's image. Set if the image is in the cluster's image store and the caller is allowed to
       * use it.
       */
      readonly storedImage?: string;
    }
  | {
      readonly kind: "updateService";
      readonly id: ServiceId;
      readonly version: number;
      readonly spec: ServiceSpec;
      readonly registryAuth?: string;
      readonly registryAuthFrom: "spec" | "previous-spec";
      readonly rollback: boolean;
      /** If false, the update fails if a concurrent deploy has changed the service to a different spec. */
      readonly overwrite?: boolean;
      /** Runs a job again even if its spec is unchanged. */
      readonly rerunsJob?: boolean;
      readonly composeFile?: ComposeOrigin;
      /** See `createService`. */
      readonly storedImage?: string;
      /**
       * If true, a failed release command or canary update is retried even if the spec is unchanged. Deploying a
       * compose file always triggers this retry.
       */
      readonly retriesHold?: boolean;
    }
  | { readonly kind: "removeService"; readonly id: ServiceId }
  /** Sets or clears the label `skein.stopped`. */
  | { readonly kind: "stopService"; readonly id: ServiceId; readonly stopped: boolean; readonly withStack?: true }
  | { readonly kind: "rollBackService"; readonly id: ServiceId; readonly revision?: number; readonly isExact?: boolean }
  | { readonly kind: "dismissRollback"; readonly id: ServiceId }
  | { readonly kind: "rebalanceService"; readonly id: ServiceId }
  | { readonly kind: "restartService"; readonly id: ServiceId }
  | {
      readonly kind: "attach";
      /**
       * The ID of an existing network attachment on the node. The command replaces the networks of that attachment, but
       * keeps its ports.
       */
      readonly id?: ServiceId;
      /** Set when attaching an existing container. */
      readonly containerId?: string;
      readonly nodeId: NodeId;
      /** The container's networks in order, each with the container's DNS aliases on that network. */
      readonly networks: readonly NetworkAttachmentConfig[];
      readonly bindings?: readonly PortBinding[];
      /**
       * "start": the container is about to start. "stopped": the container is not running, so the check for conflicts
       * is deferred until the container starts.
       */
      readonly phase?: "start" | "stopped";
    }
  | { readonly kind: "createNetwork"; readonly spec: NetworkSpec }
  | { readonly kind: "removeNetwork"; readonly id: NetworkId }
  | { readonly kind: "updateNode"; readonly id: NodeId; readonly version: number; readonly spec: NodeSpec }
  | { readonly kind: "removeNode"; readonly id: NodeId; readonly force: boolean }
  | {
      readonly kind: "updateCluster";
      readonly version: number;
      readonly spec: SwarmSpec;
      /**
       * New join tokens, if the user requested a rotation. The caller generates them because commands must be
       * deterministic.
       */
      readonly newTokens?: { readonly worker?: string; readonly manager?: string };
      /** The unlock key to use if this command enables autolock or rotates the key. */
      readonly newUnlockKey?: string;
      readonly rotatesUnlockKey?: boolean;
      readonly root?: RootChange;
      /** The current `Cluster.markKey`. Set if the command rotates the secret from which that key is derived. */
      readonly markKey?: string;
    }
  | {
      /**
       * Completes a CA rotation by making the new root CA the only root. Has no effect if `certificate` is no longer
       * the target of the rotation.
       */
      readonly kind: "finishRoot";
      readonly certificate: string;
      readonly joinTokens: Cluster["joinTokens"];
    }
  | {
      /**
       * Marks offline nodes as having completed the CA rotation. They get a new certificate from the current root CA
       * when they reconnect.
       */
      readonly kind: "expectOnRoot";
      readonly nodes: readonly NodeId[];
      readonly tls: TlsDescription;
    }
  /** Records that the unlock key is about to be shown to a user. */
  | { readonly kind: "activateUnlockKey"; readonly unlockKey: string }
  | { readonly kind: "createSecret"; readonly spec: SecretOrConfigSpec }
  | {
      readonly kind: "updateSecret";
      readonly id: SecretId;
      readonly version: number;
      readonly spec: SecretOrConfigSpec;
      /** Set if the client sends the content to find out whether it has changed. */
      readonly isComparison?: boolean;
    }
  | { readonly kind: "removeSecret"; readonly id: SecretId }
  | { readonly kind: "createConfig"; readonly spec: SecretOrConfigSpec }
  | {
      readonly kind: "updateConfig";
      readonly id: ConfigId;
      readonly version: number;
      readonly spec: SecretOrConfigSpec;
      readonly isComparison?: boolean;
    }
  | { readonly kind: "removeConfig"; readonly id: ConfigId }
  /** Issued by the leader when a node replies with its list of volumes. */
  | { readonly kind: "reportVolumes"; readonly nodeId: NodeId; readonly inventory: VolumeInventory }
  /** Issued by the leader after it has searched the nodes for a new service's host paths. */
  | {
      readonly kind: "recordHostPaths";
      readonly id: ServiceId;
      readonly paths: readonly string[];
      readonly nodes: readonly { readonly nodeId: NodeId; readonly found: readonly string[] }[];
    }
  | { readonly kind: "useVolume"; readonly name: string; readonly nodeId: NodeId; readonly allowEmpty: boolean }
  | { readonly kind: "forgetVolume"; readonly name: string; readonly nodeId: NodeId }
  | { readonly kind: "resetVolume"; readonly name: string; readonly nodeId: NodeId }
  /** Creates an access grant, or replaces the existing grant with the same name. */
  | { readonly kind: "putGrant"; readonly grant: Omit<Grant, "id" | "meta"> }
  /** With `user`, `id` is one of the user's sessions, and the user's sessions of all other grants end too. */
  | { readonly kind: "removeGrant"; readonly id: GrantId; readonly user?: string }
  /** Without `provider`, people can no longer sign in. */
  | { readonly kind: "setOidcProvider"; readonly provider?: OidcProvider }
  | { readonly kind: "startSession"; readonly session: SessionRequest }
  | { readonly kind: "endSession"; readonly id: GrantId }
  | { readonly kind: "recordGrantUse"; readonly id: GrantId }
  /** Adds a rejected command and the reason for the rejection to the audit log. Changes nothing else. */
  | { readonly kind: "noteRefusal"; readonly refused: Command; readonly reason: string }
  | { readonly kind: "noteRefusedRequests"; readonly requests: readonly DeniedRequest[] }
  | { readonly kind: "createJoinToken"; readonly role: Role; readonly labels: Labels; readonly lifetimeMs?: number }
  /** Authorizes a forwarded connection and adds it to the audit log. Changes nothing else. */
  | { readonly kind: "forwardPort"; readonly id: ServiceId; readonly taskId: TaskId; readonly port: number }
  /** Records in the audit log that a backup was taken. Changes nothing else. */
  | { readonly kind: "noteBackup"; readonly recipients: readonly string[] }
  /** Applied to the cluster state from a backup before the restored manager starts. */
  | {
      readonly kind: "restoreBackup";
      readonly node: JoinCommand;
      readonly manager: { readonly raftId: number; readonly address: string };
      readonly backupCreatedAt: string;
      /** See `Cluster.rebuild`. */
      readonly isRebuild?: boolean;
    }
  | { readonly kind: "resumeSchedules" }
  | JoinCommand
  | SeedCommand
  | {
      readonly kind: "setManager";
      readonly nodeId: NodeId;
      readonly manager?: ManagerRecord;
    }
  | {
      /**
       * After loss of quorum, turns the cluster into a cluster with a single manager. The managers listed in `lost`
       * rejoin as workers.
       */
      readonly kind: "takeOver";
      readonly nodeId: NodeId;
      readonly manager: { readonly raftId: number; readonly address: string };
      readonly lost: readonly NodeId[];
    }
  | { readonly kind: "setRole"; readonly nodeId: NodeId; readonly role: Role; readonly issued?: IssuedCertificate };

/**
 * Creates the node object when a joining node is issued a certificate. The node id is taken from the certificate.
 * Repeating the command with the same id is safe.
 */
export interface JoinCommand {
  readonly kind: "joinNode";
  readonly nodeId: NodeId;
  readonly role: Role;
  readonly availability: NodeSpec["Availability"];
  readonly dataPathAddress: string;
  readonly description?: NodeDescription;
  readonly labels?: Labels;
  readonly issued?: IssuedCertificate;
}

/** The certificate that this command issues to the node. */
export interface IssuedCertificate {
  readonly record: CertificateRecord;
  readonly tls: TlsDescription;
}

/** The first command of a new cluster. Creates the cluster object, the ingress network and the first node. */
export interface SeedCommand {
  readonly kind: "seedCluster";
  readonly clusterId: ClusterId;
  readonly spec: SwarmSpec;
  readonly rootCa: { readonly certificate: string; readonly key: string };
  readonly joinTokens: { readonly worker: string; readonly manager: string };
  /** Set if autolock is enabled at init. */
  readonly unlockKey?: string;
  readonly defaultAddressPool: readonly string[];
  readonly subnetSize: number;
  readonly dataPathPort: number;
  readonly node: JoinCommand & { readonly manager: { readonly raftId: number; readonly address: string } };
}

/** The result of a command: the id of the created object, and warnings for the user. */
export interface CommandResult {
  readonly id?: string;
  readonly warnings: readonly string[];
}
