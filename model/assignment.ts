import type { NetworkId, NodeId, ServiceId, TaskId } from "../base/id.ts";
import type { MoreSubnets } from "./addressing.ts";
import type { ClusterEncryption, PeerEncryption } from "./encryption.ts";
import type { Labels } from "./meta.ts";
import type { GenericResource, PortConfig, TaskSpec } from "./service-spec.ts";
import type { DesiredState, NetworkAttachment, TaskState } from "./task.ts";

/*
 * Everything that one worker has to know, as small items with keys. A change of any kind is sent as a delta of items to
 * put and keys to drop. The leader computes the items from committed rows (manager/assign/assigner.ts); the worker
 * keeps the last set on disk and reconciles against it.
 */

export type AssignmentItem =
  | SelfItem
  | TaskItem
  | PeerItem
  | NetworkItem
  | EndpointItem
  | ServiceItem
  | PortItem
  | PayloadItem;

/** The node itself, as the cluster sees it. Key "self". */
export interface SelfItem {
  readonly kind: "self";
  readonly nodeId: NodeId;
  readonly hostname: string;
  readonly slice: number;
  readonly dataPathAddress: string;
  readonly meshPool: string;
  readonly dataPathPort: number;
  readonly wantedRole: "worker" | "manager";
  /** The share of the engine's disk above which unneeded images are removed, if the node has a label for it. */
  readonly imageLimit?: number;
  readonly trust?: TrustItem;
  /** Absent if the swarm has never encrypted anything, or if a former version leads. */
  readonly encryption?: ClusterEncryption & Pick<PeerEncryption, "translatedTo">;
}

/** The root certificates (PEM) that the node is to trust. The first is to have issued its own certificate. */
export interface TrustItem {
  readonly roots: string;
  /** The node asks for a new certificate at a random moment within this time, because all others do so, too. */
  readonly spreadMs: number;
}

/**
 * One task of this node. Key "task/<id>". The item stays until the task's row is deleted; then the container is
 * removed.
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
  /** Host-mode ports only matter to the node itself; ingress ports come as PortItem. */
  readonly ports: readonly PortConfig[];
  /** The task's share of the node's generic resources, which the container finds in its environment. */
  readonly genericResources?: readonly GenericResource[];
  /** See `Task.volumeStoreId`. */
  readonly volumeStoreId?: string;
  /** The service's registry credentials (X-Registry-Auth), for pulls. */
  readonly registryAuth?: string;
  /** The task has to stop, but load balancers on other nodes may still use it. Older versions ignore this field. */
  readonly isDraining?: true;
}

/**
 * A node of the cluster, which all other nodes reach over the mesh. All nodes get the same peers, themselves included.
 * Key "peer/<nodeId>".
 */
export interface PeerItem {
  readonly kind: "peer";
  /** See NodeDescription. */
  readonly pathMtu?: number;
  readonly nodeId: NodeId;
  readonly slice: number;
  readonly dataPathAddress: string;
  readonly wireguard?: PeerEncryption;
  /** Further addresses that the node's VXLAN packets may come from, because of NAT. */
  readonly sourceAddresses?: readonly string[];
  readonly isManager?: true;
}

/** A network on which this node has a task. Key "network/<id>". */
export interface NetworkItem extends MoreSubnets {
  readonly kind: "network";
  readonly id: NetworkId;
  readonly name: string;
  /** Negated if the network is encrypted: see `vniOf`. */
  readonly vni: number;
  readonly subnet: string;
  readonly gateway: string;
  readonly internal: boolean;
  readonly labels: Labels;
  /** Driver options, e.g. com.docker.network.driver.mtu. */
  readonly options: Labels;
  /** Set for a network that one of the engine's own drivers makes. */
  readonly local?: { readonly driver: string; readonly configFrom?: string };
}

/**
 * The address of a task, local or remote, on one of this node's networks: the node needs it as a neighbour and
 * forwarding entry. Key "endpoint/<network>/<task>".
 */
export interface EndpointItem {
  readonly kind: "endpoint";
  readonly networkId: NetworkId;
  readonly taskId: TaskId;
  readonly nodeId: NodeId;
  /** Without prefix length: "10.0.1.3". The MAC address follows from it: 02:42 and the four bytes. */
  readonly address: string;
  readonly dataPathAddress: string;
}

/**
 * A service on one of this node's networks, with its names and what load balancing needs. Key
 * "service/<network>/<service>".
 */
export interface ServiceItem {
  readonly kind: "service";
  readonly networkId: NetworkId;
  readonly serviceId: ServiceId;
  /** The service's name and its aliases on this network, lower case. */
  readonly names: readonly string[];
  /** Without prefix length. Absent with the endpoint mode dnsrr: then the names resolve to the backends. */
  readonly virtualIp?: string;
  /** Connections from one client address always reach the same backend. */
  readonly isSticky?: true;
  /** Ready tasks only, sorted by address. */
  readonly backends: readonly NamedTask[];
  /** Tasks that have started but not opened their ports. They have DNS records only. Older versions ignore this field. */
  readonly starting?: readonly NamedTask[];
}

export interface NamedTask {
  readonly taskId: TaskId;
  readonly address: string;
  /** Reverse lookups return the first name. */
  readonly names: readonly string[];
}

/**
 * A published port on which this node answers. Key "port/<protocol>/<published>". A host-mode port is sent to the
 * task's node only.
 */
export interface PortItem {
  readonly kind: "port";
  readonly protocol: "tcp" | "udp" | "sctp";
  readonly publishedPort: number;
  readonly mode: "ingress" | "host";
  readonly serviceId: ServiceId;
  /** Addresses and subnets of the nodes that answer on the port; absent if all nodes do. */
  readonly on?: readonly string[];
  /** As in ServiceItem. */
  readonly isSticky?: true;
  /** How IPv6 clients reach the tasks: by the kernel, or by the relay of skeind. Absent if the service has not asked for either. */
  readonly ipv6?: "direct" | "relay";
  /** Ready tasks only, sorted, each with its address on the gateway network and its target port. */
  readonly backends: readonly {
    readonly taskId: TaskId;
    readonly address: string;
    readonly port: number;
    readonly hasIpv6?: true;
  }[];
}

/** A secret or config that one of this node's tasks uses. Key "secret/<id>" or "config/<id>". */
export interface PayloadItem {
  readonly kind: "secret" | "config";
  readonly id: string;
  readonly name: string;
  /** Standard base64. */
  readonly data: string;
  /** The data is a template that the worker expands for each task. */
  readonly template?: true;
}

/** The key of the item in the node's assignments. */
export function keyOf(item: AssignmentItem): string {
  switch (item.kind) {
    case "self":
      return "self";
    case "task":
    case "network":
    case "secret":
    case "config":
      return `${item.kind}/${item.id}`;
    case "peer":
      return `peer/${item.nodeId}`;
    case "endpoint":
      return `endpoint/${item.networkId}/${item.taskId}`;
    case "service":
      return `service/${item.networkId}/${item.serviceId}`;
    case "port":
      return `port/${item.protocol}/${item.publishedPort}`;
  }
}

/** All that is assigned to one node, by key. */
export type Assignments = ReadonlyMap<string, AssignmentItem>;

/** A worker's report about one of its tasks. It only counts if it moves the task forward. */
export interface TaskReport {
  readonly taskId: TaskId;
  readonly state: TaskState;
  readonly timestamp: number;
  readonly message: string;
  readonly error?: string;
  /** As in TaskStatus. Every report repeats it; a report without it clears it. */
  readonly imageWarning?: string;
  readonly containerId?: string;
  readonly pid?: number;
  readonly exitCode?: number;
  readonly hostPorts?: readonly PortConfig[];
  /** As in TaskStatus. These three fields may change while the state stays the same. */
  readonly isStarted?: boolean;
  readonly hostname?: string;
  readonly containerName?: string;
  /** Set for standalone containers only. */
  readonly isStopped?: boolean;
}
