import type { BackupJobItem } from "../backup/job.ts";
import type { Labels } from "../cluster/meta.ts";
import type { ProxyItem } from "../http/proxy-items.ts";
import type { BlobItem, ImageItem } from "../image/items.ts";
import type { Checks } from "../labels/checks.ts";
import type { ExtraSubnets } from "../network/addressing.ts";
import type { ClusterEncryption, PeerEncryption } from "../network/encryption.ts";
import type { GenericResource, PortConfig, TaskSpec } from "../service/spec.ts";
import type { NetworkId, NodeId, ServiceId, TaskId } from "../shared/id.ts";
import type { DataMount } from "../volume/data-mount.ts";
import type { RefreshCount } from "../volume/refresh-count.ts";
import type { UsedVolume } from "../volume/used-volume.ts";
import type { CheckResults } from "./checks.ts";
import type { ClosedPorts } from "./closed-ports.ts";
import type { LocalRestart } from "./local-restart.ts";
import type { DesiredState, NetworkAttachment, TaskState } from "./task.ts";

/*
 * A worker's assignments are a set of small items, each with a key. Every change is sent as a delta that lists the
 * items to add or replace and the keys to delete. The leader computes the items from committed state
 * (manager/assign/assigner.ts). The worker stores the latest set on disk and reconciles the node against it.
 */

export type AssignmentItem =
  | SelfItem
  | TaskItem
  | PeerItem
  | NetworkItem
  | EndpointItem
  | ServiceItem
  | PortItem
  | SecretOrConfigItem
  | ImageItem
  | BlobItem
  | BackupJobItem
  | ProxyItem;

/** The node's own settings. Key "self". */
export interface SelfItem {
  readonly kind: "self";
  readonly nodeId: NodeId;
  readonly hostname: string;
  readonly slice: number;
  readonly dataPathAddress: string;
  readonly meshPool: string;
  readonly dataPathPort: number;
  readonly wantedRole: "worker" | "manager";
  /** Set if the availability of the node is `drain`. The proxy then fails its health check. */
  readonly isDrained?: true;
  /** Set while the condition `no-data-path` is active. An unreachable route then fails the proxy's health check. */
  readonly hasNoDataPath?: true;
  /** The disk usage fraction above which unused images are removed. Set by a node label. */
  readonly imageLimit?: number;
  /** The disk space for the logs of removed tasks, if a swarm label sets it. */
  readonly logArchiveBytes?: number;
  /** The IDs of all previews, if there are any. The node deletes the saved logs of any other preview. */
  readonly previewIds?: readonly string[];
  /** Workers of the previous version delete and cache images only if this field is set. */
  readonly hasImageStore?: true;
  /** The short DNS names that each stack with a task on this node defines, in lower case. */
  readonly stackNames?: readonly { readonly stack: string; readonly names: readonly string[] }[];
  /** Absent if no service names a volume of this node. */
  readonly usedVolumes?: readonly UsedVolume[];
  readonly trust?: TrustItem;
  /** Absent if the swarm has never used encryption. */
  readonly encryption?: ClusterEncryption & Pick<PeerEncryption, "translatedTo">;
}

/**
 * The root CA certificates (PEM) that the node must trust. The node's certificate should be issued by the first root.
 */
export interface TrustItem {
  readonly roots: string;
  /** The node renews its certificate at a random time within this window, so that nodes do not all renew at once. */
  readonly spreadMs: number;
}

/**
 * A task assigned to this node. Key "task/<id>". The assignment remains until the task is deleted. The worker then
 * removes the container.
 */
export interface TaskItem {
  readonly kind: "task";
  readonly id: TaskId;
  readonly serviceId: ServiceId;
  readonly serviceName: string;
  readonly serviceLabels: Labels;
  readonly slot: number;
  readonly spec: TaskSpec;
  readonly desiredState: DesiredState;
  readonly attachments: readonly NetworkAttachment[];
  readonly gatewayAddress: string;
  /**
   * The task's ports, including the ports of its HTTP routes (see `withHttpRoutePorts`). The worker publishes only the
   * host-mode ports in this list.
   */
  readonly ports: readonly PortConfig[];
  /** The ports of HTTP routes that the task can start without, because the routes belong to a newer spec. */
  readonly optionalPorts?: readonly number[];
  /** The monitor period, if an update has created the task. See `TaskStatus.isMonitored`. */
  readonly monitorMs?: number;
  /** See `getTaskChecks`. Absent if the task has no checks. */
  readonly checks?: Checks;
  /** The generic resources assigned to the task. They are exposed to the container as environment variables. */
  readonly genericResources?: readonly GenericResource[];
  /** Set on a release or one-off task, to which the service's names must not resolve. */
  readonly isCommand?: true;
  /** Set together with `isCommand` on a one-off task. */
  readonly isOneOff?: true;
  /** Set if the task belongs to a preview. */
  readonly previewId?: string;
  /** The project of Docker Compose on this node that the task's stack has taken over. */
  readonly composeProject?: string;
  /** See `Task.volumeStoreId`. */
  readonly volumeStoreId?: string;
  /** See `Task.expectedVolumes`. */
  readonly expectedVolumes?: readonly {
    readonly name: string;
    readonly hasData: boolean;
    readonly decidedAt: number;
    readonly directoryId?: string;
    readonly randomId?: string;
    readonly markedAt?: number;
    readonly isRemote?: true;
  }[];
  /** Absent for a global service, and if the leader predates replica rows. */
  readonly data?: TaskData;
  /** The counts of the standby copies of the task's volumes. The task waits while a volume is behind its count. */
  readonly refreshCounts?: readonly RefreshCount[];
  /** Set while `refreshCounts` may be as old as the volumes, because only the standby's node could show that. */
  readonly awaitsStandbyNode?: true;
  /** The service's registry credentials (X-Registry-Auth), for pulls. */
  readonly registryAuth?: string;
  /**
   * The image's digest, if the task may pull its image from the cluster's image store. The node also receives an
   * `ImageItem` with this digest.
   */
  readonly storedImage?: string;
  /** Set if `storedImage` is cached from an external registry, so that the engine can also pull it directly. */
  readonly isImageCached?: true;
  /**
   * Set if the task has to stop but load balancers on other nodes may still send traffic to it.
   */
  readonly isDraining?: true;
  /**
   * Set together with `isDraining` if the task may still be handling requests from HTTP proxies. Draining then takes
   * longer.
   */
  readonly isProxyDraining?: true;
  /** Set on a replica that should run and that the leader has not seen terminate. */
  readonly localRestart?: LocalRestart;
  /**
   * Set only by the worker, for its data plane: the container has exited, or has restarted and is not ready yet. No node
   * then balances traffic to the task, even if the assignments list it as a backend.
   */
  readonly isDown?: true;
  /** Set only by the worker, for its data plane: the task fails its `ready` check. See `isDown`. */
  readonly isUnready?: true;
  /** Set only by the worker, for its data plane: the task passes its `primary` check. */
  readonly isPrimary?: true;
}

/**
 * A cluster node that the other nodes reach over the routing mesh. Every node receives the same peer list, including
 * its own entry. Key "peer/<nodeId>".
 */
export interface PeerItem {
  readonly kind: "peer";
  /** See `NodeDescription.pathMtu`. */
  readonly pathMtu?: number;
  readonly nodeId: NodeId;
  readonly slice: number;
  readonly dataPathAddress: string;
  readonly wireguard?: PeerEncryption;
  /** Additional source addresses of the node's VXLAN packets when it is behind NAT. */
  readonly sourceAddresses?: readonly string[];
  readonly isManager?: true;
  /** Set if the node is down and has tasks on a network, whose peers may be outdated. */
  readonly isDown?: true;
  /**
   * The addresses of the node's tasks that a failover has abandoned, and that may still run. Every node rejects traffic
   * to these addresses, so they must stay reserved while they are listed.
   */
  readonly fenced?: readonly TaskAddress[];
  /** The addresses of replaced tasks that the node cannot stop. Their connections are reset. */
  readonly replaced?: readonly TaskAddress[];
}

export interface TaskAddress {
  /** An IPv4 address without a prefix length. */
  readonly address: string;
  /** The overlay network. Absent for a mesh address. */
  readonly networkId?: NetworkId;
}

/** A network on which this node has a task. Key "network/<id>". */
export interface NetworkItem extends ExtraSubnets {
  readonly kind: "network";
  readonly id: NetworkId;
  readonly name: string;
  /** Negated if the network is encrypted: see `getVni`. */
  readonly vni: number;
  readonly subnet: string;
  readonly gateway: string;
  readonly internal: boolean;
  readonly labels: Labels;
  /** Driver options, e.g. com.docker.network.driver.mtu. */
  readonly options: Labels;
  /** Set if the network uses a built-in Docker Engine driver. */
  readonly local?: { readonly driver: string; readonly configFrom?: string };
}

/**
 * The address of a local or remote task on one of this node's networks. The node installs neighbour and forwarding
 * entries for the address. Key "endpoint/<network>/<task>".
 */
export interface EndpointItem {
  readonly kind: "endpoint";
  readonly networkId: NetworkId;
  readonly taskId: TaskId;
  readonly nodeId: NodeId;
  /** Without a prefix length, such as "10.0.1.3". The MAC address is 02:42 followed by these four bytes. */
  readonly address: string;
  readonly dataPathAddress: string;
}

/** A service's DNS names and load balancing data on one of this node's networks. Key "service/<network>/<service>". */
export interface ServiceItem {
  readonly kind: "service";
  readonly networkId: NetworkId;
  readonly serviceId: ServiceId;
  /** Absent if the service belongs to no stack,. */
  readonly stack?: string;
  /** The service's name and its aliases on this network, lower case. */
  readonly names: readonly string[];
  /** The service's and its tasks' names that are a `RestrictedName`, lower case, each with its `since`. */
  readonly restrictedNames?: readonly (readonly [string, number])[];
  /** Without a prefix length. Absent in dnsrr endpoint mode, where the names resolve directly to the backends. */
  readonly virtualIp?: string;
  /** Connections from one client address always reach the same backend. */
  readonly isSticky?: true;
  /** Ready tasks only, sorted by address. */
  readonly backends: readonly NamedTask[];
  /** Set if `backends` has at most the primary. Any task in `starting` may become the primary. */
  readonly hasPrimary?: true;
  /** The tasks that get DNS records but no load-balanced traffic. See `listDnsOnlyTasks`. */
  readonly starting?: readonly NamedTask[];
}

export interface NamedTask {
  readonly taskId: TaskId;
  readonly address: string;
  /** The task's DNS names. Reverse lookups return the first name. */
  readonly names: readonly string[];
  /** Set if the service's name must not resolve to the task, even in dnsrr endpoint mode. */
  readonly isWithheld?: true;
}

/**
 * A port that this node publishes. Key "port/<protocol>/<published>". A host-mode port is sent only to the task's node.
 */
export interface PortItem {
  readonly kind: "port";
  readonly protocol: "tcp" | "udp" | "sctp";
  readonly publishedPort: number;
  readonly mode: "ingress" | "host";
  readonly serviceId: ServiceId;
  /** Restricts the port to these node addresses and subnets. If absent, the port is published on all nodes. */
  readonly on?: readonly string[];
  /** If set, connections from one client address always reach the same backend. */
  readonly isSticky?: true;
  /**
   * How IPv6 clients reach the tasks: directly through the kernel, or through skeind's IPv6-to-IPv4 relay. Absent if
   * the service uses neither method.
   */
  readonly ipv6?: "direct" | "relay";
  /** The ready tasks, sorted. Each entry has the task's mesh address and target port. */
  readonly backends: readonly {
    readonly taskId: TaskId;
    readonly address: string;
    readonly port: number;
    readonly hasIpv6?: true;
  }[];
  /** Set if `backends` has at most the primary. Lists the other tasks, any of which may become the primary. */
  readonly secondaries?: PortItem["backends"];
}

/** A secret or config used by a task on this node. Key "secret/<id>" or "config/<id>". */
export interface SecretOrConfigItem {
  readonly kind: "secret" | "config";
  readonly id: string;
  readonly name: string;
  /** Standard base64. */
  readonly data: string;
  /** The data is a template that the worker expands for each task. */
  readonly template?: true;
}

/** The key of the item in the node's assignments. */
export function getItemKey(item: AssignmentItem): string {
  switch (item.kind) {
    case "self":
      return "self";
    case "task":
    case "network":
    case "secret":
    case "config":
    case "backupJob":
    case "proxyFile":
      return `${item.kind}/${item.id}`;
    case "image":
    case "blob":
      return `${item.kind}/${item.digest}`;
    case "peer":
      return `peer/${item.nodeId}`;
    case "endpoint":
      return `endpoint/${item.networkId}/${item.taskId}`;
    case "service":
      return `service/${item.networkId}/${item.serviceId}`;
    case "port":
      return `port/${item.protocol}/${item.publishedPort}`;
    case "routes":
      return `routes/${item.serviceId}`;
    case "proxySettings":
      return "proxySettings";
  }
}

/** The rules for a task's data. They follow the service's current labels, which `serviceLabels` may predate. */
export interface TaskData {
  /** Set unless several containers may write to the data. */
  readonly isExclusive?: true;
  /** Set if the replica keeps its anonymous volumes. The list has the volumes that it owns already. */
  readonly anonymousVolumes?: readonly DataMount[];
  /** The value of the label `skein.volume-ignore`. */
  readonly ignoredPaths?: string;
}

/** A node's assignments, by key. */
export type Assignments = ReadonlyMap<string, AssignmentItem>;

/** A worker's status report for a task. It is ignored unless it advances the task's state. */
export interface TaskReport {
  readonly taskId: TaskId;
  readonly state: TaskState;
  readonly timestamp: number;
  readonly message: string;
  readonly error?: string;
  /**
   * See `TaskStatus.imageWarning`. The worker must repeat the warning in every report, because a report without it
   * clears the warning.
   */
  readonly imageWarning?: string;
  readonly containerId?: string;
  readonly pid?: number;
  readonly exitCode?: number;
  readonly hostPorts?: readonly PortConfig[];
  /** The anonymous volumes that the container mounts and that its replica keeps. */
  readonly keptVolumes?: readonly Pick<DataMount, "name" | "target">[];
  /** See `TaskStatus` for this field and the next two fields. These fields may change while `state` stays the same. */
  readonly isStarted?: boolean;
  readonly hostname?: string;
  readonly containerName?: string;
  /** See `TaskStatus.closedPorts`. A report without this field clears it. */
  readonly closedPorts?: ClosedPorts;
  /** See `TaskStatus.checks`. A report without this field clears it. */
  readonly checks?: CheckResults;
  /** See `TaskStatus.isInterrupted`. The state is `starting`, even if the task was running before, or `failed`. */
  readonly isInterrupted?: boolean;
  /** See `TaskStatus.isMonitored`. A report of a running task without this field is the confirmation. */
  readonly isMonitored?: boolean;
  /** Set for standalone containers only. */
  readonly isStopped?: boolean;
}
