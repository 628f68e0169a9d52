import type { View } from "../../model/cluster/view.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { getExtraSubnets } from "../../model/network/addressing.ts";
import { awaitsEncryption } from "../../model/network/encryption.ts";
import { isHostOrNoneNetwork } from "../../model/network/local.ts";
import type { Network } from "../../model/network/network.ts";
import { getPathMtu, isDownOrLocked, type Node } from "../../model/node/node.ts";
import { getNatSourceAddresses } from "../../model/node/reachability.ts";
import { getServingService } from "../../model/release/hold.ts";
import { listContainerAliases } from "../../model/service/container-name.ts";
import { isMember } from "../../model/service/members.ts";
import type { Service } from "../../model/service/service.ts";
import type { PortConfig } from "../../model/service/spec.ts";
import type { NetworkId } from "../../model/shared/id.ts";
import { stripPrefixLength } from "../../model/shared/ipv4.ts";
import type {
  EndpointItem,
  NamedTask,
  NetworkItem,
  PeerItem,
  PortItem,
  ServiceItem,
} from "../../model/task/assignment.ts";
import { isBackend, listDnsOnlyTasks, routesToPrimary, selectBackends } from "../../model/task/backends.ts";
import { withholdsTraffic } from "../../model/task/checks.ts";
import { getContainerDnsNames } from "../../model/task/dns-names.ts";
import { isAssigned, isTerminal, type Task } from "../../model/task/task.ts";
import { getTrafficRole } from "../../model/task/traffic-role.ts";
import { getNetworks, portKey } from "../store/index.ts";
import type { IndexedView } from "../store/reads.ts";
import { listFencedAddresses } from "./fenced-addresses.ts";
import { getPeerEncryption } from "./peer-encryption.ts";
import { getDirectIpv6, hasIpv6 } from "./port-ipv6.ts";
import { listReplacedAddresses } from "./replaced-addresses.ts";

/** Builds the assignment item that carries this node's address to other nodes. */
export function buildPeerItem(view: IndexedView, peer: Node): PeerItem | undefined {
  if (peer.dataPathAddress === "") return undefined;
  const wireguard = getPeerEncryption(peer);
  const fenced = listFencedAddresses(view, peer.id);
  // The flag is sent to every node, but only tasks on a network need it.
  const isDown = isDownOrLocked(peer) && view.tasksOfNode(peer.id).some(hasNetwork);
  const replaced = listReplacedAddresses(view, peer);
  const pathMtu = getPathMtu(peer);
  const sourceAddresses = getNatSourceAddresses(peer);
  return {
    kind: "peer",
    nodeId: peer.id,
    slice: peer.slice,
    dataPathAddress: peer.dataPathAddress,
    ...(wireguard && { wireguard }),
    ...(pathMtu !== undefined && { pathMtu }),
    ...(sourceAddresses.length > 0 && { sourceAddresses }),
    // Check the Raft membership rather than the role. After a recovery or a restore, a failed manager still has a
    // manager certificate but is no longer a Raft member. A new manager's closed port must not fail the others' probes.
    ...(peer.manager !== undefined && !awaitsEncryption(view.cluster(), peer.id) && { isManager: true }),
    ...(isDown && { isDown }),
    ...(fenced.length > 0 && { fenced }),
    ...(replaced.length > 0 && { replaced }),
  };
}

/** Also accepts a corrupt row without attachments, which must not keep the node's address from its peers. */
export function hasNetwork(task: Task | undefined): boolean {
  return (task?.attachments?.length ?? 0) > 0;
}

/** Builds the assignment that describes a network. It is sent to the nodes that run a task on that network. */
export function buildNetworkItem({ id, kind, spec, vni, subnet, gateway, ...rest }: Network): NetworkItem {
  const { Name: name, Internal: internal, Labels: labels, Options: options } = spec;
  const local = { driver: spec.Driver, ...(spec.ConfigFrom && { configFrom: spec.ConfigFrom.Network }) };
  return {
    kind: "network",
    id,
    name,
    vni,
    subnet,
    gateway,
    ...getExtraSubnets(rest),
    internal,
    labels,
    options,
    ...(kind === "local" && { local }),
  };
}

/**
 * Builds a task's endpoint on an overlay network. The endpoint exists for as long as the container may exist, including
 * while the container is stopping.
 */
export function buildEndpointItem(view: View, networkId: NetworkId, task: Task): EndpointItem | undefined {
  if (isTerminal(task) || task.nodeId === undefined || !isAssigned(task)) return undefined;
  const node = view.node(task.nodeId);
  const attachment = task.attachments.find((candidate) => candidate.networkId === networkId);
  if (node === undefined || attachment === undefined || node.dataPathAddress === "") return undefined;
  const address = stripPrefixLength(attachment.address);
  const { dataPathAddress } = node;
  return { kind: "endpoint", networkId, taskId: task.id, nodeId: task.nodeId, address, dataPathAddress };
}

/** Builds the item with a service's DNS names and backends on an overlay network. */
export function buildServiceItem(view: View, networkId: NetworkId, service: Service): ServiceItem | undefined {
  const network = getNetworks(getServingService(service)).find(({ Target }) => Target === networkId);
  if (network === undefined || service.removedAt !== undefined) return undefined;
  const aliases = [
    ...(network.Aliases ?? []),
    ...listContainerAliases(getServingService(service).spec.Labels, view.network(networkId)?.spec.Labels),
  ];
  const names = [...new Set([service.spec.Name, ...aliases].map((name) => name.toLowerCase()))];
  const stack = service.spec.Labels[stackLabel];
  const virtualIp = service.endpoint.virtualIps.find((ip) => ip.networkId === networkId);
  const tasks = [...view.tasksOfService(service.id)];
  // As in Docker, a standalone container has no DNS records while it is stopped.
  if (tasks.some(({ status }) => status.isStopped === true)) return undefined;
  const backends = selectBackends(service, tasks);
  const hasPrimary = routesToPrimary(service, tasks);
  // Members that are all still starting may look for each other under the name of the service.
  const isWithheld = (task: Task): boolean =>
    hasPrimary ||
    withholdsTraffic(task.status.checks) ||
    isBackend(task) ||
    (backends.length > 0 && isMember(task.spec) && getTrafficRole(task) === "starting");
  const starting = listDnsOnlyTasks(service, tasks)
    .flatMap((task): readonly NamedTask[] => {
      const named = toNamedTask(task, networkId, names);
      return named === undefined ? [] : [{ ...named, ...(isWithheld(task) && { isWithheld: true }) }];
    })
    .sort(compareByAddress);
  const restrictedNames = listRestrictedNames(service, networkId, tasks);
  return {
    kind: "service",
    networkId,
    serviceId: service.id,
    names,
    ...(stack !== undefined && { stack }),
    ...(restrictedNames.length > 0 && { restrictedNames }),
    ...(virtualIp === undefined ? {} : { virtualIp: stripPrefixLength(virtualIp.address) }),
    ...(getPublishOptions(service).isSticky === true && { isSticky: true }),
    backends: backends.flatMap((task) => toNamedTask(task, networkId, names) ?? []).sort(compareByAddress),
    ...(hasPrimary && { hasPrimary }),
    ...(starting.length > 0 && { starting }),
  };
}

function listRestrictedNames(
  { restrictedNames = [] }: Service,
  networkId: NetworkId,
  tasks: readonly Task[],
): NonNullable<ServiceItem["restrictedNames"]> {
  const expand = (name: string): readonly string[] =>
    name.includes("{{") ? [...new Set(tasks.flatMap((task) => getContainerDnsNames(task).slice(1)))].sort() : [name];
  return restrictedNames
    .filter(({ network }) => network === networkId)
    .flatMap(({ name, since }) => expand(name).map((expanded) => [expanded.toLowerCase(), since] as const));
}

function toNamedTask(task: Task, networkId: NetworkId, serviceNames: readonly string[]): NamedTask | undefined {
  const attachment = task.attachments.find((candidate) => candidate.networkId === networkId);
  if (attachment === undefined) return undefined;
  const [name, ...aliases] = getContainerDnsNames(task);
  // Skip names that already belong to the service. For example, if service `db` sets `hostname: db`, the name must
  // still resolve only to the virtual IP. Otherwise clients would bypass the load balancer.
  const names = [name, ...aliases.filter((other) => !serviceNames.includes(other.toLowerCase()))];
  return { taskId: task.id, address: stripPrefixLength(attachment.address), names };
}

/**
 * Builds the items for the service's ingress ports. Every node gets every ingress port, even if the service has no
 * backends, so that connections are refused instead of timing out.
 */
export function buildIngressItems(view: View, service: Service): readonly PortItem[] {
  const ports = getIngressPorts(service);
  if (ports.length === 0) return [];
  const all = [...view.tasksOfService(service.id)];
  const selected = selectBackends(service, all);
  const others = routesToPrimary(service, all) ? listDnsOnlyTasks(service, all) : undefined;
  const tasks = [...selected, ...(others ?? [])];
  // Computed once, because a service can have thousands of ports.
  const options = { ...getDirectIpv6(view, service, tasks), ...getPublishOptions(service) };
  const listBackends = (group: readonly Task[]): PortItem["backends"] =>
    group.flatMap((task) => toBackends(view, task, 0)).sort(compareByAddress);
  const [backends, secondaries] = [listBackends(selected), others && listBackends(others)];
  const canaries = new Map(tasks.flatMap((task) => (task.role.kind !== "canary" ? [] : [[task.id, task] as const])));
  const withTargetPort = (port: PortConfig, group: PortItem["backends"]): PortItem["backends"] =>
    group.flatMap((backend) => {
      const target = getTargetPort(port, canaries.get(backend.taskId));
      return target === undefined ? [] : { ...backend, port: target };
    });
  return ports.map((port) => ({
    kind: "port",
    protocol: port.Protocol,
    publishedPort: port.PublishedPort ?? 0,
    mode: "ingress",
    serviceId: service.id,
    ...options,
    backends: withTargetPort(port, backends),
    ...(secondaries && { secondaries: withTargetPort(port, secondaries) }),
  }));
}

/**
 * Returns the container port that a published port maps to. A canary task uses the ports of the new spec. That spec may
 * omit this published port, or map it to a different container port.
 */
function getTargetPort(port: PortConfig, canary: Task | undefined): number | undefined {
  if (canary === undefined) return port.TargetPort;
  return canary.ports.find((own) => own.PublishMode === "ingress" && portKey(own) === portKey(port))?.TargetPort;
}

/**
 * Returns the publish options from the service's labels: the addresses to publish ports on, and whether sessions are
 * sticky.
 */
export function getPublishOptions(service: Service | undefined): Pick<PortItem, "on" | "isSticky" | "ipv6"> {
  if (service === undefined) return {};
  const { publishOn, isSticky, usesIpv6Relay } = getServiceSettings(service.spec);
  return {
    ...(publishOn !== undefined && { on: publishOn }),
    ...(isSticky && { isSticky: true }),
    ...(usesIpv6Relay && { ipv6: "relay" }),
  };
}

/** The service's ports on the routing mesh. */
export function getIngressPorts(service: Service): Service["endpoint"]["ports"] {
  if (service.removedAt !== undefined) return [];
  return service.endpoint.ports.filter((port) => port.PublishMode === "ingress");
}

/**
 * Returns the task as a backend once it has a mesh address. Tasks on the `host` or `none` network are never backends.
 */
export function toBackends(view: View, task: Task, port: number): PortItem["backends"] {
  const { id, gatewayAddress, attachments } = task;
  if (
    gatewayAddress === undefined ||
    attachments.some(({ address, networkId }) => address === "" && isHostOrNoneNetwork(view.network(networkId)))
  )
    return [];
  return [{ taskId: id, address: gatewayAddress, port, ...(hasIpv6(view, task) && { hasIpv6: true }) }];
}

export function compareByAddress(left: { readonly address: string }, right: { readonly address: string }): number {
  return left.address < right.address ? -1 : 1;
}
