import type { AlertId, ClusterId, ConfigId, GrantId, NetworkId, NodeId, SecretId, ServiceId } from "../base/id.ts";
import type { Grant } from "./access.ts";
import type { Alert } from "./alert.ts";
import type { RefusedRequest } from "./audit.ts";
import type { Cluster, SwarmSpec } from "./cluster.ts";
import type { ChangeKey } from "./keyed-change.ts";
import type { Labels } from "./meta.ts";
import type { NetworkSpec } from "./network.ts";
import type { CertificateRecord, NodeDescription, NodeSpec, Role, TlsDescription } from "./node.ts";
import type { RootChange } from "./root.ts";
import type { PayloadSpec } from "./secret.ts";
import type { NetworkAttachmentConfig, PortConfig, ServiceSpec } from "./service-spec.ts";
import type { PortBinding } from "./standalone.ts";
import type { VolumeInventory } from "./volume.ts";

/*
 * What users (through the API) and nodes (through join and certificates) ask of the leader. Specs are parsed. Where
 * Docker lets the server resolve the names of networks and secrets, these are still as the user wrote them.
 */

export type Command = CommandKind & {
  readonly key?: ChangeKey;
  /** The name of the user who asks for the change; absent for what managers and nodes do by themselves. */
  readonly by?: string;
  /** Where that user sat when asking, if it is known. */
  readonly askedFrom?: string;
};

type CommandKind =
  | {
      readonly kind: "createService";
      readonly spec: ServiceSpec;
      readonly registryAuth?: string;
      readonly overwrite?: boolean;
    }
  | {
      readonly kind: "updateService";
      readonly id: ServiceId;
      readonly version: number;
      readonly spec: ServiceSpec;
      readonly registryAuth?: string;
      readonly registryAuthFrom: "spec" | "previous-spec";
      readonly rollback: boolean;
      /**
       * If false, the update fails instead of replacing what another deploy has changed since the caller looked, unless
       * both ask for the same.
       */
      readonly overwrite?: boolean;
      /** Runs a job again even if its spec is unchanged. */
      readonly rerunsJob?: boolean;
    }
  | { readonly kind: "removeService"; readonly id: ServiceId }
  /** Sets or clears the label `skein.stopped`. */
  | { readonly kind: "stopService"; readonly id: ServiceId; readonly stopped: boolean }
  | { readonly kind: "rollBackService"; readonly id: ServiceId; readonly revision: number }
  | { readonly kind: "rebalanceService"; readonly id: ServiceId }
  | {
      /** Sent by managers for an autoscaled service. Does nothing if the number of replicas is no longer `from`. */
      readonly kind: "autoscaleService";
      readonly id: ServiceId;
      readonly from: number;
      readonly replicas: number;
      readonly reason: string;
    }
  | { readonly kind: "restartService"; readonly id: ServiceId }
  | {
      readonly kind: "attach";
      /** An attachment of the node that is to have these networks instead of its present ones. It keeps its ports. */
      readonly id?: ServiceId;
      /** Set for a new attachment of a container that exists already. */
      readonly containerId?: string;
      readonly nodeId: NodeId;
      /** In the container's order, with its aliases on each network. */
      readonly networks: readonly NetworkAttachmentConfig[];
      /** From nodes of older versions, whose containers keep their ports while they are stopped. */
      readonly ports: readonly PortConfig[];
      /** Replaces `ports`. */
      readonly bindings?: readonly PortBinding[];
      /** "start": the container is about to start. "stopped": it does not run, so conflicts matter only at its next start. */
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
       * New tokens, if the user asked to rotate them. The caller creates them, because random values must come in as
       * arguments.
       */
      readonly newTokens?: { readonly worker?: string; readonly manager?: string };
      /** The unlock key to take if autolock begins with this command, or if the user asked to rotate it. */
      readonly newUnlockKey?: string;
      readonly rotatesUnlockKey?: boolean;
      readonly root?: RootChange;
    }
  | {
      /** Nodes have moved to the next root, so that it becomes the only one. Does nothing if it is no longer the next one. */
      readonly kind: "finishRoot";
      readonly certificate: string;
      readonly joinTokens: Cluster["joinTokens"];
    }
  | {
      /** These nodes are away, and will get a certificate of the current root when they return. */
      readonly kind: "expectOnRoot";
      readonly nodes: readonly NodeId[];
      readonly tls: TlsDescription;
    }
  /** Sent before a user is told that unlock key. */
  | { readonly kind: "tellUnlockKey"; readonly unlockKey: string }
  | { readonly kind: "createSecret"; readonly spec: PayloadSpec }
  | { readonly kind: "updateSecret"; readonly id: SecretId; readonly version: number; readonly spec: PayloadSpec }
  | { readonly kind: "removeSecret"; readonly id: SecretId }
  | { readonly kind: "createConfig"; readonly spec: PayloadSpec }
  | { readonly kind: "updateConfig"; readonly id: ConfigId; readonly version: number; readonly spec: PayloadSpec }
  | { readonly kind: "removeConfig"; readonly id: ConfigId }
  /** Sent by the leader with a node's reply. */
  | { readonly kind: "reportVolumes"; readonly nodeId: NodeId; readonly inventory: VolumeInventory }
  | { readonly kind: "useVolume"; readonly name: string; readonly nodeId: NodeId; readonly allowEmpty: boolean }
  | { readonly kind: "forgetVolume"; readonly name: string; readonly nodeId: NodeId }
  /** Creates or replaces the grant of that name. */
  | { readonly kind: "putGrant"; readonly grant: Omit<Grant, "id" | "meta"> }
  | { readonly kind: "removeGrant"; readonly id: GrantId }
  | { readonly kind: "addAlert"; readonly alert: Pick<Alert, "url" | "format"> }
  | { readonly kind: "removeAlert"; readonly id: AlertId }
  /** Sent by managers when a webhook has been told something, or could not be. */
  | ({ readonly kind: "noteTold"; readonly id: AlertId } & Pick<Alert, "told" | "isGreeted" | "failure">)
  /** Only notes that the change was asked for, and why it was refused. */
  | { readonly kind: "noteRefusal"; readonly refused: Command; readonly reason: string }
  | { readonly kind: "noteRefusedRequests"; readonly requests: readonly RefusedRequest[] }
  /** Records a backup in the audit log, and changes nothing else. */
  | { readonly kind: "noteBackup"; readonly recipients: readonly string[] }
  /** Executed on the state from a backup, before the restored manager starts. */
  | {
      readonly kind: "restoreBackup";
      readonly node: JoinCommand;
      readonly manager: { readonly raftId: number; readonly address: string };
      readonly backupCreatedAt: string;
    }
  | { readonly kind: "resumeSchedules" }
  | JoinCommand
  | SeedCommand
  | {
      readonly kind: "setManager";
      readonly nodeId: NodeId;
      readonly manager?: { readonly raftId: number; readonly address: string };
    }
  | {
      /**
       * The swarm has lost its majority, and this manager goes on alone. The lost managers are workers when they
       * return.
       */
      readonly kind: "takeOver";
      readonly nodeId: NodeId;
      readonly manager: { readonly raftId: number; readonly address: string };
      readonly lost: readonly NodeId[];
    }
  | { readonly kind: "setRole"; readonly nodeId: NodeId; readonly role: Role; readonly issued?: IssuedCertificate };

/** Creates the row of a node that got its certificate, with the id in the certificate. Idempotent for the same id. */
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

/** The certificate that the node gets with this command. */
export interface IssuedCertificate {
  readonly record: CertificateRecord;
  readonly tls: TlsDescription;
}

/** The first command of a new cluster: creates the cluster's row, its ingress network and its first node. */
export interface SeedCommand {
  readonly kind: "seedCluster";
  readonly clusterId: ClusterId;
  readonly spec: SwarmSpec;
  readonly rootCa: { readonly certificate: string; readonly key: string };
  readonly joinTokens: { readonly worker: string; readonly manager: string };
  /** If autolock is on from the beginning. */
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
