import { omit } from "../base/collections.ts";
import { getFamily } from "../base/ip/address.ts";
import type { NetworkAddressing } from "../model/network/addressing.ts";
import { getVni, isClusterEncrypted, isEncrypted } from "../model/network/encryption.ts";
import type { NetworkId, TaskId } from "../model/shared/id.ts";
import { stripPrefixLength } from "../model/shared/ipv4.ts";
import type {
  AssignmentItem,
  Assignments,
  EndpointItem,
  NetworkItem,
  PeerItem,
  PortItem,
  SelfItem,
  ServiceItem,
  TaskAddress,
  TaskItem,
} from "../model/task/assignment.ts";
import { mtuOption } from "./container-networking.ts";
import { getSelfRecord, type SelfRecord } from "./dns/self-record.ts";
import { getStackScope, type StackScope } from "./dns/stack-scope.ts";
import { createIpv6Mapper, raiseMtuForIpv6 } from "./ipam/dual-stack.ts";
import { filterValidItems, type InvalidItemReporter } from "./valid-items.ts";
import { getOverlayMtu, getTunnelAddress, hasTunnelMtu, type VxlanSender } from "./wireguard/tunnel.ts";

/** The desired state of this node's kernel and resolver, computed only from the assignments. */
export interface DesiredDataPlane {
  readonly self: VxlanSender;
  readonly peers: readonly PeerItem[];
  readonly networks: ReadonlyMap<NetworkId, DesiredNetwork>;
  readonly ports: readonly PortItem[];
  readonly tasks: readonly LocalTask[];
  /**
   * The mesh addresses of the tasks that receive requests from this node's HTTP proxy. Absent if there are no such
   * tasks.
   */
  readonly proxyBackends?: readonly string[];
  /** The addresses of fenced and lost tasks. Traffic to them is rejected, even on open connections. */
  readonly rejected?: readonly TaskAddress[];
  /**
   * The overlay addresses of avoided and removed tasks on unresponsive nodes. A direct connection to them is refused
   * if its SYN gets no reply, so that a client with several addresses for a name tries the next one.
   */
  readonly unresponsive?: readonly TaskAddress[];
  /** The tasks that are not the primary of their service. Their load-balanced connections are reset. */
  readonly secondaries?: readonly SecondaryAddress[];
  /** The DNS resolver's port on the host. The data plane sets this field after the resolver's socket is bound. */
  readonly resolverPort?: number;
}

export interface SecondaryAddress extends TaskAddress {
  /** The target port of a published port. Absent for an overlay address. */
  readonly port?: number;
}

export interface DesiredNetwork {
  readonly id: NetworkId;
  readonly name: string;
  readonly vni: number;
  /** Whether this node sends the network's traffic through WireGuard. */
  readonly isEncrypted?: boolean;
  /** Set if the network is encrypted only because the cluster is. */
  readonly followsCluster?: true;
  readonly mtu: number;
  readonly remotes: readonly RemoteEndpoint[];
  /** Set if this node forwards frames between two other nodes. See mesh/detours.ts. */
  readonly isTransit?: true;
  /** The addresses of this node's tasks. Absent if there are none. */
  readonly locals?: readonly OverlayAddress[];
  readonly services: readonly ServiceItem[];
  /** Set for a dual-stack network. The host routes the network's IPv6 traffic unless the network is internal. */
  readonly ipv6?: { readonly addressing: NetworkAddressing; readonly isRouted: boolean };
}

export interface OverlayAddress {
  readonly address: string;
  readonly ipv6Address?: string;
}

/** A task on another node, and the underlay address that receives the frames for that task. */
export interface RemoteEndpoint extends OverlayAddress {
  readonly dataPathAddress: string;
}

/** The fields of a local task's assignment that the data plane needs. */
interface LocalTask {
  readonly id: TaskId;
  readonly gatewayAddress: string;
  readonly networks: readonly NetworkId[];
  /**
   * True if all of the task's networks are internal. The task may serve published ports and resolve names, but cannot
   * open outbound connections.
   */
  readonly confined: boolean;
  /**
   * Set if the task is also on a network that uses one of the engine's built-in drivers. That network adds its own
   * routes to the container.
   */
  readonly hasOtherRoutes?: true;
  /** True if the service configures custom DNS servers for external names. */
  readonly hasNameservers: boolean;
  readonly ownRecord?: SelfRecord | undefined;
  readonly scope?: StackScope | undefined;
}

/** VXLAN overhead in bytes, by underlay address family. */
const vxlanOverhead = { 4: 50, 6: 70 } as const;

/**
 * Computes the desired state from the assignments. Returns undefined until they include this node's data path address.
 * `underlayMtu` is the MTU of the interface with that address. Invalid items are skipped and passed to `reportInvalid`.
 */
export function computeDesiredState(
  assignments: Assignments,
  underlayMtu: number,
  reportInvalid: InvalidItemReporter = () => {},
): DesiredDataPlane | undefined {
  const items = filterValidItems(assignments, reportInvalid);
  const self = items.find((item) => item.kind === "self");
  if (self === undefined) return undefined;
  const networkItems = filterByKind(items, "network").filter((item) => item.vni !== 0);
  const endpoints = {
    remote: getEndpoints(items, self).filter((item) => item.nodeId !== self.nodeId),
    local: filterByKind(items, "endpoint").filter((item) => item.nodeId === self.nodeId),
  };
  const services = filterByKind(items, "service");
  const innerMtu = getVxlanInnerMtu(underlayMtu, self);
  const networks = networkItems.map(
    (item) => [item.id, toDesiredNetwork(item, self, innerMtu, endpoints, services)] as const,
  );
  const proxyBackends = filterByKind(items, "routes").flatMap(({ routes }) =>
    routes.flatMap(({ backends }) => backends.map(({ address }) => address)),
  );
  const rejected = filterByKind(items, "peer").flatMap(({ fenced = [] }) => fenced);
  return {
    ...(rejected.length > 0 && { rejected }),
    ...(proxyBackends.length > 0 && { proxyBackends }),
    // Any change of `self` reconfigures the routing mesh, which does not depend on DNS names or previews.
    self: omit(self, ["stackNames", "previewIds"]),
    peers: filterByKind(items, "peer").filter((item) => item.nodeId !== self.nodeId),
    networks: new Map(networks),
    ports: filterByKind(items, "port"),
    tasks: filterByKind(items, "task").map((task) => toLocalTask(task, networkItems, self)),
  };
}

/**
 * Returns the MTU inside the VXLAN tunnel. This MTU applies to the routing mesh and to every overlay network without an
 * MTU option.
 */
export function getVxlanInnerMtu(underlayMtu: number, self: Pick<SelfItem, "dataPathAddress">): number {
  return underlayMtu - vxlanOverhead[getFamily(self.dataPathAddress)];
}

/** Returns the endpoint items. Endpoints on encrypted networks use their node's WireGuard tunnel address. */
function getEndpoints(items: readonly AssignmentItem[], self: SelfItem): readonly EndpointItem[] {
  const encryptedNetworkIds = new Set(
    filterByKind(items, "network").flatMap((item) => (isEncrypted(item) || isClusterEncrypted(self) ? item.id : [])),
  );
  if (encryptedNetworkIds.size === 0) return filterByKind(items, "endpoint");
  const tunnelAddresses = new Map(
    filterByKind(items, "peer").map(({ nodeId, slice }) => [nodeId, getTunnelAddress(slice)]),
  );
  return filterByKind(items, "endpoint").flatMap((item) => {
    const dataPathAddress = encryptedNetworkIds.has(item.networkId)
      ? tunnelAddresses.get(item.nodeId)
      : item.dataPathAddress;
    return dataPathAddress === undefined ? [] : { ...item, dataPathAddress };
  });
}

function toDesiredNetwork(
  item: NetworkItem,
  self: SelfItem,
  innerMtu: number,
  endpoints: Readonly<Record<"local" | "remote", readonly EndpointItem[]>>,
  services: readonly ServiceItem[],
): DesiredNetwork {
  const requestedMtu = Number(item.options[mtuOption]);
  const remotes = endpoints.remote.filter((endpoint) => endpoint.networkId === item.id);
  const toIpv6Address = createIpv6Mapper(item);
  const toAddresses = ({ address }: EndpointItem): OverlayAddress => {
    const ipv6Address = toIpv6Address(address);
    return { address: stripPrefixLength(address), ...(ipv6Address !== undefined && { ipv6Address }) };
  };
  const locals = endpoints.local.filter((endpoint) => endpoint.networkId === item.id).map(toAddresses);
  return {
    id: item.id,
    name: item.name,
    vni: getVni(item),
    ...(isEncrypted(item)
      ? { isEncrypted: true }
      : isClusterEncrypted(self) && { isEncrypted: true, followsCluster: true }),
    mtu:
      requestedMtu > 0
        ? requestedMtu
        : raiseMtuForIpv6(item, getOverlayMtu(innerMtu, hasTunnelMtu(self, isEncrypted(item)))),
    remotes: remotes.map((endpoint) => ({ ...toAddresses(endpoint), dataPathAddress: endpoint.dataPathAddress })),
    ...(locals.length > 0 && { locals }),
    ...(item.ipv6 !== undefined && { ipv6: { addressing: item, isRouted: !item.internal } }),
    services: services.filter((service) => service.networkId === item.id),
  };
}

function toLocalTask(task: TaskItem, networks: readonly NetworkItem[], self: SelfItem): LocalTask {
  const taskNetworks = networks.filter((network) => task.attachments.some(({ networkId }) => networkId === network.id));
  return {
    id: task.id,
    gatewayAddress: stripPrefixLength(task.gatewayAddress),
    networks: task.attachments.map(({ networkId }) => networkId),
    confined: taskNetworks.length > 0 && taskNetworks.every((network) => network.internal),
    ...(taskNetworks.length < task.attachments.length && { hasOtherRoutes: true }),
    hasNameservers: (task.spec.ContainerSpec.DNSConfig?.Nameservers ?? []).length > 0,
    ownRecord: getSelfRecord(task),
    scope: getStackScope(task, self),
  };
}

function filterByKind<Kind extends AssignmentItem["kind"]>(
  items: readonly AssignmentItem[],
  kind: Kind,
): readonly Extract<AssignmentItem, { kind: Kind }>[] {
  return items.filter((item): item is Extract<AssignmentItem, { kind: Kind }> => item.kind === kind);
}
