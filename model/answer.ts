import type { AccessRole } from "./access.ts";
import type { SwarmSpec } from "./cluster.ts";
import type { JobRun as StoredRun } from "./job-run.ts";
import type { Labels } from "./meta.ts";
import type { NetworkSpec } from "./network.ts";
import type { NodeSpec, Node as StoredNode } from "./node.ts";
import type { RebalanceStatus } from "./rebalance.ts";
import type { PayloadSpec } from "./secret.ts";
import type { Service as StoredService } from "./service.ts";
import type { EndpointSpec, GenericResource, PortConfig, ServiceSpec, TaskSpec } from "./service-spec.ts";
import type { DesiredState, TaskState } from "./task.ts";

/*
 * The API's answers, as JSON. The managers build them (manager/api), and the command `skein` reads them (cli): if a
 * member is renamed or removed here, the compiler finds all code that has to change. Times are RFC 3339.
 */

interface Version {
  readonly Index: number;
}

/** The members that every swarm object begins with. */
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
    /** The ports of the spec, with the published ports that managers chose. */
    readonly Ports?: readonly PortConfig[];
    readonly VirtualIPs?: readonly { readonly NetworkID: string; readonly Addr: string; readonly IPv6Addr?: string }[];
  };
  readonly UpdateStatus?: UpdateStatus;
  /** Why managers chose the number of replicas. Not one of Docker's members. */
  readonly AutoscaleStatus?: { readonly ChangedAt: string; readonly Message: string };
  /** Only in lists that a client requests with `status`. */
  readonly ServiceStatus?: TaskCounts;
  readonly JobStatus?: JobStatus;
}

export interface UpdateStatus {
  readonly State: NonNullable<StoredService["updateStatus"]>["state"];
  readonly StartedAt?: string;
  readonly CompletedAt?: string;
  readonly Message: string;
}

export interface TaskCounts {
  readonly RunningTasks: number;
  readonly DesiredTasks: number;
  readonly CompletedTasks: number;
}

export interface JobStatus {
  readonly JobIteration: Version;
  readonly LastExecution: string;
  /** When a job with a schedule is due next. Not one of Docker's members. */
  readonly NextExecution?: string;
}

export interface Task extends Meta {
  readonly Labels: Labels;
  readonly Spec: TaskSpec;
  readonly ServiceID: string;
  /** Absent for tasks of global services. */
  readonly Slot?: number;
  readonly NodeID?: string;
  readonly Status: TaskStatus;
  readonly DesiredState: DesiredState;
  readonly NetworksAttachments?: readonly {
    readonly Network: AttachedNetwork;
    readonly Addresses?: readonly string[];
    /** Not one of Docker's members. Apart from `Addresses`, because proxies connect to what they find there. */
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
  /** Skein only. `Err` repeats it if the task has no error. */
  readonly ImageWarning?: string;
  readonly ContainerStatus?: { readonly ContainerID: string; readonly PID: number; readonly ExitCode: number };
  readonly PortStatus: { readonly Ports?: readonly PortConfig[] };
}

/** A network in the answer about a task. Docker uses another form here than in lists of networks. */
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
  /** Empty until the node has described itself, for which it needs its engine. */
  readonly Description: Partial<NodeDescription>;
  readonly Status: { readonly State: StoredNode["status"]["state"]; readonly Message?: string; readonly Addr: string };
  readonly ManagerStatus?: ManagerStatus;
}

export interface ManagerStatus {
  readonly Leader?: true;
  readonly Reachability: "unknown" | "reachable" | "unreachable";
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
  /** "swarm". Lists also contain networks of the asked node's engine, which have other scopes. */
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
  /** The containers on the asked node, as its engine shows them. */
  readonly Containers: unknown;
  readonly Options: Labels;
  readonly Labels: Labels;
}

/** A secret, without its data, or a config. */
export interface Stored extends Meta {
  readonly Spec: PayloadSpec;
}

/** The swarm as `/info` shows it. */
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

/** The asked node's engine information, with the node's place in the swarm. */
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

/** Managers that can ask the leader add its `ClusterInfo`. */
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
export interface Created {
  readonly ID: string;
}

/** `POST /services/create`. */
export interface ServiceCreated extends Created, Warnings {}

/** `POST /networks/create`. */
export interface NetworkCreated {
  readonly Id: string;
  /** "" if there is no warning. */
  readonly Warning: string;
}

/** `GET /swarm/unlockkey`. */
export interface UnlockKey {
  readonly UnlockKey: string;
}

/** The answer to changes of services. It has null if there are no warnings, as in Docker. */
export interface Warnings {
  readonly Warnings: readonly string[] | null;
}

export interface ServiceUpdated extends Warnings {
  /** Skein only: the pinned image that the service keeps, because the requested tag could not be resolved. */
  readonly KeptImage?: string;
}

/** `GET /skein/v1/services/{id}/runs`: one run of a scheduled job. */
export interface JobRun {
  readonly Due: string;
  readonly JobIteration?: Version;
  readonly StartedAt?: string;
  readonly EndedAt?: string;
  readonly Outcome: StoredRun["outcome"] | "queued";
  readonly Err?: string;
}

/** `GET /skein/v1/services/{id}/history`: one of the service's specs, former or current. */
export interface Revision {
  readonly Revision: number;
  readonly CreatedAt: string;
  /** Absent if that is not known, or if managers made the revision by themselves. */
  readonly By?: string;
  readonly Running: boolean;
  readonly Changes: readonly string[];
  readonly Spec: ServiceSpec;
}

/** `GET /skein/v1/audit`: a change that somebody asked for. */
export interface AuditedChange {
  readonly Time: string;
  readonly By: string;
  readonly From?: string;
  /** "service update shop_web". */
  readonly Asked: string;
  /** "image web:1 → web:2, env TOKEN". */
  readonly Details: string;
  /** Why it was refused; absent if the change was made. */
  readonly Error?: string;
  /** How often it was refused since `First`; `Time` is the last time. */
  readonly Count?: number;
  readonly First?: string;
}

/** `GET /skein/v1/alerts`: a webhook that is told what goes wrong. */
export interface Alert {
  readonly ID: string;
  readonly URL: string;
  readonly Format: string;
  /** What it was told of and what is not over yet. */
  readonly Open: readonly string[];
  readonly Arrives: boolean;
  /** Why the last message did not arrive. */
  readonly Error?: string;
}

/** `GET /skein/v1/services/{id}/explain`. */
export interface Explanation {
  readonly ServiceID: string;
  readonly ServiceName: string;
  readonly Nodes: readonly NodeVerdict[];
}

export interface NodeVerdict {
  readonly NodeID: string;
  readonly Hostname: string;
  readonly Fits: boolean;
  readonly Tasks: number;
  readonly Reasons: readonly string[];
}

/** `GET /skein/v1/nodes/{id}/outage`. */
export interface Outage {
  readonly NodeID: string;
  readonly Hostname: string;
  /** Whether enough managers would be left to change anything. */
  readonly KeepsMajority: boolean;
  /** The other managers that do not count towards quorum now, each with the reason. */
  readonly UnhealthyManagers?: readonly string[];
  /** A drain was planned. Leaders of older versions plan a failure, whatever they are asked. */
  readonly Drain?: true;
  readonly Services: readonly ServiceOutage[];
}

export interface ServiceOutage {
  readonly ServiceID: string;
  readonly ServiceName: string;
  readonly Tasks: number;
  readonly Moves: readonly { readonly NodeID: string; readonly Hostname: string; readonly Tasks: number }[];
  readonly Reasons: readonly string[];
}

/** `GET /skein/v1/services/{id}/rebalance`. */
export interface Rebalance {
  /** Missing if the service's tasks were never moved. */
  readonly Status?: {
    readonly State: RebalanceStatus["state"];
    readonly StartedAt: string;
    readonly EndedAt?: string;
    readonly Message: string;
    readonly Auto: boolean;
  };
  readonly Moves: readonly Move[];
}

export interface Move {
  readonly TaskID: string;
  readonly Slot: number;
  readonly From: string;
  readonly To: string;
}

/** `GET /skein/v1/access`: what somebody may do who calls the API over the network. */
export interface Grant {
  readonly ID: string;
  readonly Name: string;
  readonly Role: AccessRole;
  /** Missing if the rights are for all stacks. */
  readonly Stacks?: readonly string[];
  readonly Privileged?: true;
  readonly Credential: CredentialKind;
  readonly CreatedAt: string;
  readonly ExpiresAt?: string;
  /** By the managers' clock. */
  readonly Expired?: true;
}

export type CredentialKind = "certificate" | "token";

/** `GET /skein/v1/access/whoami`. On the local socket without `Credential`, and with the name of the Unix user. */
export type Whoami = Pick<Grant, "Name" | "Role" | "Stacks" | "Privileged" | "ExpiresAt"> &
  Partial<Pick<Grant, "Credential">>;
