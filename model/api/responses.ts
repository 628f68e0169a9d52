import type { AccessRole } from "../cluster/access.ts";
import type { SwarmSpec } from "../cluster/cluster.ts";
import type { Labels } from "../cluster/meta.ts";
import type { StopCause } from "../labels/stopped.ts";
import type { NetworkSpec } from "../network/network.ts";
import type { NodeSpec, Node as StoredNode } from "../node/node.ts";
import type { OperationKind } from "../operation/operation.ts";
import type { HoldPhase } from "../release/hold.ts";
import type { JobRun as StoredRun } from "../service/job-run.ts";
import type { RebalanceStatus } from "../service/rebalance.ts";
import type { SecretOrConfigSpec } from "../service/secret.ts";
import type { Service as StoredService } from "../service/service.ts";
import type { EndpointSpec, GenericResource, PortConfig, ServiceSpec, TaskSpec } from "../service/spec.ts";
import type { DesiredState, TaskState } from "../task/task.ts";
import type { RouteSummary } from "./route-responses.ts";
import type { StandbyStatus } from "./volume-responses.ts";

/*
 * JSON response types of the API. The managers (manager/api) and the CLI (cli) share them, so the compiler catches any
 * renamed or removed field. Timestamps are RFC 3339.
 */

interface Version {
  readonly Index: number;
}

/** The fields common to all swarm objects. */
export interface Meta {
  readonly ID: string;
  readonly Version: Version;
  readonly CreatedAt: string;
  readonly UpdatedAt: string;
}

export interface Service extends Meta {
  readonly Spec: ServiceSpec;
  readonly PreviousSpec?: ServiceSpec;
  readonly Endpoint: {
    readonly Spec: EndpointSpec;
    /** The ports from the spec, including the published ports that the managers allocated. */
    readonly Ports?: readonly PortConfig[];
    readonly VirtualIPs?: readonly { readonly NetworkID: string; readonly Addr: string; readonly IPv6Addr?: string }[];
  };
  readonly UpdateStatus?: UpdateStatus;
  /** The reason for the autoscaler's last change. Skein extension. */
  readonly AutoscaleStatus?: { readonly ChangedAt: string; readonly Message: string };
  /** The status of automatic image updates, which the label `skein.follow` enables. Skein extension. */
  readonly FollowStatus?: {
    /** The time of the last automatic update. */
    readonly UpdatedAt?: string;
    /** The image digests that were rolled back. Skein does not deploy these digests automatically again. */
    readonly RolledBack: readonly string[];
    /** The reason why automatic updates are currently not being applied. */
    readonly Message?: string;
  };
  /** Set if the service is stopped. Skein extension. */
  readonly StoppedBy?: StopCause;
  /** Included only when a list request sets `status`. */
  readonly ServiceStatus?: TaskCounts;
  /** The size of a majority, for a set of members that keeps one by default. Skein extension. */
  readonly Majority?: number;
  readonly JobStatus?: JobStatus;
}

export interface UpdateStatus {
  readonly State: NonNullable<StoredService["updateStatus"]>["state"];
  readonly StartedAt?: string;
  readonly CompletedAt?: string;
  readonly Message: string;
  /** Set while the update waits for its release command or for the promotion of its canary tasks. Skein extension. */
  readonly Phase?: HoldPhase;
  /**
   * The ID of the task that runs the release command. Set if the update is waiting for that command, or was rolled back
   * because the command failed. Skein extension.
   */
  readonly ReleaseTaskID?: string;
}

export interface TaskCounts {
  readonly RunningTasks: number;
  readonly DesiredTasks: number;
  readonly CompletedTasks: number;
  /** The running tasks that fail their `ready` check. Absent if there are none. Skein extension. */
  readonly UnreadyTasks?: number;
}

export interface JobStatus {
  readonly JobIteration: Version;
  readonly LastExecution: string;
  /** The next run time of a scheduled job. Skein extension. */
  readonly NextExecution?: string;
}

export interface Task extends Meta {
  readonly Labels: Labels;
  readonly Spec: TaskSpec;
  readonly ServiceID: string;
  /** Absent for tasks of global services. */
  readonly Slot?: number;
  /** Set if the task runs a release command or is a canary, instead of being a regular replica. Skein extension. */
  readonly Role?: "release" | "canary" | "run";
  readonly NodeID?: string;
  readonly Status: TaskStatus;
  readonly DesiredState: DesiredState;
  readonly NetworksAttachments?: readonly {
    readonly Network: AttachedNetwork;
    readonly Addresses?: readonly string[];
    /**
     * The IPv6 addresses. They are listed separately because reverse proxies connect to every address in `Addresses`.
     * Skein extension.
     */
    readonly IPv6Addresses?: readonly string[];
  }[];
  readonly GenericResources?: readonly GenericResource[];
  readonly JobIteration?: Version;
}

export interface TaskStatus {
  readonly Timestamp: string;
  readonly State: TaskState;
  readonly Message: string;
  readonly Err?: string;
  /** Skein extension. The warning is also copied to `Err` if the task has no error. */
  readonly ImageWarning?: string;
  /** Skein extension. Set if the port of an HTTP route does not accept connections. `Err` has the details. */
  readonly RoutePorts?: "waiting" | "overdue";
  /** Skein extension. The results of the checks of a task that runs on a reachable node. */
  readonly Checks?: { readonly Ready?: CheckStatus; readonly Primary?: CheckStatus };
  readonly ContainerStatus?: { readonly ContainerID: string; readonly PID: number; readonly ExitCode: number };
  readonly PortStatus: { readonly Ports?: readonly PortConfig[] };
}

export interface CheckStatus {
  readonly Passing: boolean;
  readonly Output: string;
  readonly Since: string;
}

/** A network as it appears inside a task response. Docker formats it differently from a network in a network list. */
export interface AttachedNetwork extends Meta {
  readonly Spec: {
    readonly Name: string;
    readonly Labels: Labels;
    readonly DriverConfiguration: { readonly Name: string; readonly Options?: Labels };
    readonly Ingress?: true;
    readonly Attachable?: true;
    readonly Internal?: true;
    readonly IPv6Enabled?: true;
    readonly IPAMOptions: AttachedNetwork["IPAMOptions"];
    readonly Scope: "swarm";
  };
  readonly DriverState: { readonly Name: string; readonly Options?: Labels };
  readonly IPAMOptions: {
    readonly Driver: { readonly Name: string };
    readonly Configs?: readonly { readonly Subnet: string; readonly Range?: string; readonly Gateway: string }[];
  };
}

export interface Node extends Meta {
  readonly Spec: NodeSpec;
  /**
   * Empty until the node has reported its details (hostname, resources and so on), which requires a running Docker
   * Engine.
   */
  readonly Description: Partial<NodeDescription>;
  readonly Status: { readonly State: StoredNode["status"]["state"]; readonly Message?: string; readonly Addr: string };
  readonly ManagerStatus?: ManagerStatus;
}

export interface ManagerStatus {
  readonly Leader?: true;
  readonly Reachability: "unknown" | "reachable" | "unreachable";
  /** A Skein extension: the manager has the cluster state, but does not count towards quorum. */
  readonly NonVoter?: true;
  readonly Addr: string;
}

export interface NodeDescription {
  readonly Hostname: string;
  readonly Platform: { readonly Architecture: string; readonly OS: string };
  readonly Resources: {
    readonly NanoCPUs: number;
    readonly MemoryBytes: number;
    readonly GenericResources?: readonly GenericResource[];
  };
  readonly Engine: {
    readonly EngineVersion: string;
    readonly Labels?: Labels;
    readonly Plugins: readonly { readonly Type: string; readonly Name: string }[];
  };
  readonly TLSInfo: Partial<TlsInfo>;
}

export interface TlsInfo {
  readonly TrustRoot: string;
  readonly CertIssuerSubject: string;
  readonly CertIssuerPublicKey: string;
}

export interface Network {
  readonly Name: string;
  readonly Id: string;
  readonly Created: string;
  /**
   * Usually "swarm". A network list also includes the local Docker networks of the responding node, which have other
   * scopes.
   */
  readonly Scope: string;
  readonly Driver: string;
  readonly EnableIPv4: boolean;
  readonly EnableIPv6: boolean;
  readonly IPAM: {
    readonly Driver: string;
    readonly Options: Labels | null;
    readonly Config: NetworkSpec["IPAM"]["Config"];
  };
  readonly Internal: boolean;
  readonly Attachable: boolean;
  readonly Ingress: boolean;
  readonly ConfigFrom: { readonly Network: string };
  readonly ConfigOnly: boolean;
  /** The containers on the node that serves the request, as reported by its Docker Engine. */
  readonly Containers: unknown;
  readonly Options: Labels;
  readonly Labels: Labels;
}

/** A config, or a secret without its data. */
export interface SecretOrConfig extends Meta {
  readonly Spec: SecretOrConfigSpec;
}

/** The swarm object in the `/info` response. */
export interface Cluster extends Meta {
  readonly Spec: SwarmSpec;
  readonly TLSInfo: Partial<TlsInfo>;
  readonly RootRotationInProgress: boolean;
  readonly DefaultAddrPool: readonly string[];
  readonly SubnetSize: number;
  readonly DataPathPort: number;
}

export interface Swarm extends Cluster {
  readonly JoinTokens: { readonly Worker: string; readonly Manager: string };
}

/** Information about the responding node: its Docker Engine and its swarm membership. */
export interface Info {
  readonly ID?: string;
  readonly Name?: string;
  readonly ServerVersion?: string;
  readonly OperatingSystem?: string;
  readonly OSType?: string;
  readonly Architecture?: string;
  readonly KernelVersion?: string;
  readonly NCPU?: number;
  readonly MemTotal?: number;
  readonly Containers?: number;
  readonly ContainersRunning?: number;
  readonly Images?: number;
  readonly Warnings?: readonly string[] | null;
  readonly Swarm: SwarmInfo;
}

/** Includes `ClusterInfo` if the node is a manager that can reach the leader. */
export interface SwarmInfo extends Partial<ClusterInfo> {
  readonly NodeID: string;
  readonly NodeAddr: string;
  readonly LocalNodeState: string;
  readonly ControlAvailable: boolean;
  readonly Error: string;
  readonly RemoteManagers: readonly { readonly NodeID: string; readonly Addr: string }[] | null;
}

export interface ClusterInfo {
  readonly Nodes: number;
  readonly Managers: number;
  readonly Cluster?: Cluster;
  readonly Warnings?: readonly string[];
}

/** `POST /secrets/create` and `POST /configs/create`. */
export interface CreateResponse {
  readonly ID: string;
}

/** `POST /services/create`. */
export interface ServiceCreateResponse extends CreateResponse, Warnings {}

/** `POST /networks/create`. */
export interface NetworkCreateResponse {
  readonly Id: string;
  /** "" if there is no warning. */
  readonly Warning: string;
}

/** `GET /swarm/unlockkey`. */
export interface UnlockKey {
  readonly UnlockKey: string;
}

/** The response to a service change. As in Docker, `Warnings` is null if there are none. */
export interface Warnings {
  readonly Warnings: readonly string[] | null;
}

export interface ServiceUpdateResponse extends Warnings {
  /**
   * Skein extension. Set if the requested image tag could not be resolved. The service then keeps its current image,
   * and this field contains that image with its digest.
   */
  readonly KeptImage?: string;
}

/** `GET /skein/v1/services/{id}/runs`: one run of a scheduled job. */
export interface JobRun {
  readonly Due: string;
  readonly JobIteration?: Version;
  readonly StartedAt?: string;
  readonly EndedAt?: string;
  readonly Outcome: StoredRun["outcome"] | "queued";
  /** The reason why the run has failed, is being retried, or did not start. */
  readonly Err?: string;
  readonly ExitCode?: number;
  /** The task whose log shows the run's result. Absent once the task history no longer has the task. */
  readonly TaskID?: string;
}

/** `GET /skein/v1/services/{id}/history`: a previous or current spec of the service. */
export interface Revision {
  readonly Revision: number;
  readonly CreatedAt: string;
  /**
   * The user who created the revision. Absent if the user is unknown or the managers created the revision
   * automatically.
   */
  readonly By?: string;
  readonly Running: boolean;
  readonly Changes: readonly string[];
  /** The revision that this revision has replaced, and that `Changes` is relative to. Absent if it is no longer stored. */
  readonly Base?: number;
  /** Set if the service was rolled back after this revision, and before the next revision. */
  readonly RolledBackTo?: number;
  /** Set if the last update to this revision failed. `TaskID` is set if the failed task had a container. */
  readonly Failure?: { readonly Cause: string; readonly TaskID?: string };
  readonly Spec: ServiceSpec;
}

/** An item of `GET /skein/v1/removed-secrets`. */
export interface RemovedSecretSummary {
  readonly ID: string;
  readonly Name: string;
  readonly RemovedAt: string;
  readonly ExpiresAt: string;
}

/** `GET /skein/v1/audit`: an audit log entry. */
export interface AuditedChange {
  readonly Time: string;
  readonly By: string;
  /** Set if the managers made the change. `By` is then its cause, or the user whose failed deploy was rolled back. */
  readonly Automatic?: true;
  readonly From?: string;
  /** The requested operation, such as "service update shop_web". */
  readonly Asked: string;
  /** A summary of the change, such as "image web:1 → web:2, env TOKEN". */
  readonly Details: string;
  /** The stack of the changed object. Absent if the object belongs to no stack. */
  readonly Stack?: string;
  /** The reason the request was rejected. Absent if it succeeded. */
  readonly Error?: string;
  /**
   * The number of times that the request was rejected. `First` is the time of the first rejection, and `Time` is the
   * time of the latest.
   */
  readonly Count?: number;
  readonly First?: string;
}

/** `GET /skein/v1/alerts`: an alert webhook. */
export interface Alert {
  readonly ID: string;
  readonly URL: string;
  readonly Format: string;
  /** Set if alerts include the last log lines of a failed task. */
  readonly Logs?: boolean;
  /** The unresolved problems that have already been reported to the webhook. */
  readonly Open: readonly string[];
  readonly Arrives: boolean;
  /** The error from the last failed delivery. */
  readonly Error?: string;
}

/** `GET /skein/v1/services/{id}/explain`. */
export interface Explanation {
  readonly ServiceID: string;
  readonly ServiceName: string;
  /** The status of an update that is still at its release command or canary stage. */
  readonly Update?: UpdateStatus;
  /** Absent if the service has no operation in progress. */
  readonly Operations?: readonly ServiceOperation[];
  /** One message for each slot that the restart policy leaves empty. Absent if there is no such slot. */
  readonly RestartLimits?: readonly string[];
  /** The service's problems that a task's log may explain, most severe first. Absent if there is no such problem. */
  readonly Failures?: readonly { readonly Title: string; readonly Cause: string; readonly TaskID: string }[];
  /** Reasons to check the service's data. Absent if there is no such reason. */
  readonly Warnings?: readonly string[];
  readonly Nodes: readonly NodeEligibility[];
  /** Absent if the service has no standby copies. */
  readonly Standbys?: readonly StandbyStatus[];
  /** Absent if the service has no HTTP routes. */
  readonly Routes?: readonly RouteSummary[];
}

/** An item of `GET /skein/v1/services/{id}/operations`. */
export interface ServiceOperation {
  readonly Kind: OperationKind;
  /** The ID of a move or backup run. */
  readonly ID?: string;
  readonly Slot?: number;
  readonly IsWaiting: boolean;
  readonly Message: string;
}

export interface NodeEligibility {
  readonly NodeID: string;
  readonly Hostname: string;
  readonly Fits: boolean;
  readonly Tasks: number;
  readonly Reasons: readonly string[];
  /** The node's conditions and their effects. A node with a condition may still fit. */
  readonly Conditions?: readonly string[];
}

/** `GET /skein/v1/nodes/{id}/outage`. */
export interface Outage {
  readonly NodeID: string;
  readonly Hostname: string;
  /** Whether the remaining managers would still have quorum. */
  readonly KeepsMajority: boolean;
  /** The other managers that currently do not count towards quorum, each with the reason. */
  readonly UnhealthyManagers?: readonly string[];
  /**
   * Set if the leader simulated a drain.
   */
  readonly Drain?: true;
  /** The effects on clients of HTTP routes. Present only if the request has `dns=true`. */
  readonly Warnings?: readonly string[];
  readonly Services: readonly ServiceOutage[];
}

export interface ServiceOutage {
  readonly ServiceID: string;
  readonly ServiceName: string;
  readonly Tasks: number;
  readonly Moves: readonly { readonly NodeID: string; readonly Hostname: string; readonly Tasks: number }[];
  readonly Reasons: readonly string[];
  /** Set for a set of members that keeps a majority by default, and has a member on another node. */
  readonly KeepsMemberMajority?: true;
}

/** `GET /skein/v1/services/{id}/rebalance`. */
export interface Rebalance {
  /** Absent if the service has never been rebalanced. */
  readonly Status?: {
    readonly State: RebalanceStatus["state"];
    readonly StartedAt: string;
    readonly EndedAt?: string;
    readonly Message: string;
    readonly Auto: boolean;
  };
  readonly Moves: readonly Move[];
  /** Set if the service cannot be rebalanced now, as in "is being updated". */
  readonly BlockedReason?: string;
}

export interface Move {
  readonly TaskID: string;
  readonly Slot: number;
  readonly From: string;
  readonly To: string;
}

/** `GET /skein/v1/access`: the permissions of a remote API client. */
export interface Grant {
  readonly ID: string;
  readonly Name: string;
  readonly Role: AccessRole;
  /** Absent if the grant applies to all stacks. */
  readonly Stacks?: readonly string[];
  readonly Privileged?: true;
  readonly Credential: CredentialKind;
  /** `Issuer` and `Claims` are set if `Credential` is "oidc". */
  readonly Issuer?: string;
  readonly Claims?: Readonly<Record<string, string>>;
  readonly CreatedAt: string;
  readonly ExpiresAt?: string;
  /** Set if the grant expires when it is not used. Accurate to a day. */
  readonly LastUsedAt?: string;
  /** Whether the grant has expired according to the managers' clock. */
  readonly Expired?: true;
}

export type CredentialKind = "certificate" | "token" | "oidc" | "session";

/** `GET /skein/v1/access/whoami`. On the local socket, `Name` is the Unix user and `Credential` is absent. */
export type Whoami = Pick<Grant, "Name" | "Role" | "Stacks" | "Privileged" | "ExpiresAt"> &
  Partial<Pick<Grant, "Credential">>;

/** A join token that assigns node labels or has an expiry time. Skein extension. */
export interface JoinTokenResponse {
  readonly Token: string;
  readonly ExpiresAt?: string;
}
