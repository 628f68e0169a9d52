import type { NetworkId, TaskId } from "../base/id.ts";
import { familyOf } from "../base/ip/address.ts";
import { bareAddress } from "../base/ip/ipv4.ts";
import type { Addressing } from "../model/network/addressing.ts";
import { getVni, isEncrypted } from "../model/network/encryption.ts";
import type {
  AssignmentItem,
  Assignments,
  EndpointItem,
  NetworkItem,
  PeerItem,
  PortItem,
  SelfItem,
  ServiceItem,
  TaskItem,
} from "../model/task/assignment.ts";
import { mtuOption } from "./container-networking.ts";
import { ipv6In, mtuForIpv6 } from "./dual-stack.ts";
import { type OwnRecord, ownRecordOf } from "./own-record.ts";
import { type ReportInvalid, validItems } from "./valid-items.ts";
import { overlayMtu, tunnelAddress, type VxlanSender } from "./wireguard.ts";

/** What this node's kernel and resolver should hold, computed from the assignments alone. */
export interface Desired {
  readonly self: VxlanSender;
  readonly peers: readonly PeerItem[];
  readonly networks: ReadonlyMap<NetworkId, DesiredNetwork>;
  readonly ports: readonly PortItem[];
  readonly tasks: readonly LocalTask[];
  /** The port on which the resolver listens on the host. The data plane adds it once the socket is bound. */
  readonly resolverPort?: number;
}

export interface DesiredNetwork {
  readonly id: NetworkId;
  readonly name: string;
  readonly vni: number;
  readonly isEncrypted?: boolean;
  readonly mtu: number;
  readonly remotes: readonly RemoteEndpoint[];
  readonly services: readonly ServiceItem[];
  /** Set for a dual-stack network. Only one that is not internal is routed by the host. */
  readonly ipv6?: { readonly addressing: Addressing; readonly isRouted: boolean };
}

/** A task on another node, and the node address that frames for the task are sent to. */
export interface RemoteEndpoint {
  readonly address: string;
  readonly ipv6Address?: string;
  readonly dataPathAddress: string;
}

/** The part of a local task's assignment that the data path needs. */
interface LocalTask {
  readonly id: TaskId;
  readonly gatewayAddress: string;
  readonly networks: readonly NetworkId[];
  /** All networks of the task are internal: it may answer on published ports and resolve names, but open no connection to the outside. */
  readonly confined: boolean;
  /** The task is also on a network of one of the engine's drivers, which has routes of its own. */
  readonly hasOtherRoutes?: true;
  /** The service sets DNS servers of its own, for names that the cluster does not know. */
  readonly hasNameservers: boolean;
  readonly ownRecord?: OwnRecord | undefined;
}

/** Bytes that VXLAN adds to a packet, by the family of the nodes' addresses. */
const vxlanOverhead = { 4: 50, 6: 70 } as const;

/**
 * Computes the desired state from the leader's assignments; undefined until they tell this node its own data path address. `underlayMtu` is
 * the MTU of the interface with that address. Items that are left out are reported to `reportInvalid`.
 */
export function desiredOf(
  assignments: Assignments,
  underlayMtu: number,
  reportInvalid: ReportInvalid = () => {},
): Desired | undefined {
  const items = validItems(assignments, reportInvalid);
  const self = items.find((item) => item.kind === "self");
  if (self === undefined) return undefined;
  const networkItems = ofKind(items, "network").filter((item) => item.vni !== 0);
  const endpoints = endpointsOf(items).filter((item) => item.nodeId !== self.nodeId);
  const services = ofKind(items, "service");
  const inner = innerMtu(underlayMtu, self);
  const networks = networkItems.map((item) => [item.id, networkOf(item, inner, endpoints, services)] as const);
  return {
    self,
    peers: ofKind(items, "peer").filter((item) => item.nodeId !== self.nodeId),
    networks: new Map(networks),
    ports: ofKind(items, "port"),
    tasks: ofKind(items, "task").map((task) => localTask(task, networkItems)),
  };
}

/** The MTU inside the VXLAN: of the mesh, and of every overlay network that sets none. */
export function innerMtu(underlayMtu: number, self: Pick<SelfItem, "dataPathAddress">): number {
  return underlayMtu - vxlanOverhead[familyOf(self.dataPathAddress)];
}

/** The endpoints, those on encrypted networks with their node's address inside WireGuard. */
function endpointsOf(items: readonly AssignmentItem[]): readonly EndpointItem[] {
  const encrypted = new Set(ofKind(items, "network").flatMap((item) => (isEncrypted(item) ? item.id : [])));
  if (encrypted.size === 0) return ofKind(items, "endpoint");
  const ends = new Map(ofKind(items, "peer").map(({ nodeId, slice }) => [nodeId, tunnelAddress(slice)]));
  return ofKind(items, "endpoint").flatMap((item) => {
    const dataPathAddress = encrypted.has(item.networkId) ? ends.get(item.nodeId) : item.dataPathAddress;
    return dataPathAddress === undefined ? [] : { ...item, dataPathAddress };
  });
}

function networkOf(
  item: NetworkItem,
  inner: number,
  endpoints: readonly EndpointItem[],
  services: readonly ServiceItem[],
): DesiredNetwork {
  const asked = Number(item.options[mtuOption]);
  const remotes = endpoints.filter((endpoint) => endpoint.networkId === item.id);
  const counterpart = ipv6In(item);
  return {
    id: item.id,
    name: item.name,
    vni: getVni(item),
    ...(isEncrypted(item) && { isEncrypted: true }),
    mtu: asked > 0 ? asked : mtuForIpv6(item, overlayMtu(inner, isEncrypted(item))),
    remotes: remotes.map(({ address, dataPathAddress }) => {
      const ipv6Address = counterpart(address);
      return { address: bareAddress(address), dataPathAddress, ...(ipv6Address !== undefined && { ipv6Address }) };
    }),
    ...(item.ipv6 !== undefined && { ipv6: { addressing: item, isRouted: !item.internal } }),
    services: services.filter((service) => service.networkId === item.id),
  };
}

function localTask(task: TaskItem, networks: readonly NetworkItem[]): LocalTask {
  const own = networks.filter((network) => task.attachments.some(({ networkId }) => networkId === network.id));
  return {
    id: task.id,
    gatewayAddress: bareAddress(task.gatewayAddress),
    networks: task.attachments.map(({ networkId }) => networkId),
    confined: own.length > 0 && own.every((network) => network.internal),
    ...(own.length < task.attachments.length && { hasOtherRoutes: true }),
    hasNameservers: (task.spec.ContainerSpec.DNSConfig?.Nameservers ?? []).length > 0,
    ownRecord: ownRecordOf(task),
  };
}

function ofKind<Kind extends AssignmentItem["kind"]>(
  items: readonly AssignmentItem[],
  kind: Kind,
): readonly Extract<AssignmentItem, { kind: Kind }>[] {
  return items.filter((item): item is Extract<AssignmentItem, { kind: Kind }> => item.kind === kind);
}
