import type { NetworkId } from "../../base/id.ts";
import { bareAddress } from "../../base/ip/ipv4.ts";
import type { View } from "../../model/cluster/view.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { getExtraSubnets } from "../../model/network/addressing.ts";
import { isExclusive } from "../../model/network/local.ts";
import type { Network } from "../../model/network/network.ts";
import { getPathMtu, type Node } from "../../model/node/node.ts";
import { getNatSourceAddresses } from "../../model/node/reachability.ts";
import type { Service } from "../../model/service/service.ts";
import type {
  EndpointItem,
  NamedTask,
  NetworkItem,
  PeerItem,
  PortItem,
  ServiceItem,
} from "../../model/task/assignment.ts";
import { getContainerDnsNames, isAwaitingPorts } from "../../model/task/dns-names.ts";
import { isAssigned, isDesiredAlive, isTerminal, type Task } from "../../model/task/task.ts";
import { networksOf } from "../store/index.ts";
import { peerEncryption } from "./peer-encryption.ts";
import { directIpv6, hasIpv6 } from "./port-ipv6.ts";

/**
 * Whether requests are sent to a task, which may also be one of a job. Tasks on a node that is down get none: in the
 * same turn the planner has given them up or marked them as away.
 */
export function isBackend(task: Task): boolean {
  return (
    task.status.state === "running" && task.status.isStopped !== true && isDesiredAlive(task) && task.away === undefined
  );
}

/** What other nodes need to know of a node: where it is. */
export function peerItem(peer: Node): PeerItem | undefined {
  if (peer.dataPathAddress === "") return undefined;
  const wireguard = peerEncryption(peer);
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
    // A lost manager keeps the role of its certificate after a recovery or a restore, but is no Raft member.
    ...(peer.manager !== undefined && { isManager: true }),
  };
}

/** A network for the nodes that have a task on it. */
export function networkItem({ id, kind, spec, vni, subnet, gateway, ...rest }: Network): NetworkItem {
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
 * What nodes on an overlay network are told of a task there, as long as its container may exist, even while it is
 * stopping.
 */
export function endpointItem(view: View, networkId: NetworkId, task: Task): EndpointItem | undefined {
  if (isTerminal(task) || task.nodeId === undefined || !isAssigned(task)) return undefined;
  const node = view.node(task.nodeId);
  const leg = task.attachments.find((attachment) => attachment.networkId === networkId);
  if (node === undefined || leg === undefined || node.dataPathAddress === "") return undefined;
  const address = bareAddress(leg.address);
  const { dataPathAddress } = node;
  return { kind: "endpoint", networkId, taskId: task.id, nodeId: task.nodeId, address, dataPathAddress };
}

/** A service's names on an overlay network, and the tasks that answer there. */
export function serviceItem(view: View, networkId: NetworkId, service: Service): ServiceItem | undefined {
  const network = networksOf(service).find(({ Target }) => Target === networkId);
  if (network === undefined || service.removedAt !== undefined) return undefined;
  const names = [...new Set([service.spec.Name, ...(network.Aliases ?? [])].map((name) => name.toLowerCase()))];
  const virtualIp = service.endpoint.virtualIps.find((ip) => ip.networkId === networkId);
  const tasks = [...view.tasksOfService(service.id)];
  // As in Docker, the names of a standalone container do not exist while the container is stopped.
  if (tasks.some(({ status }) => status.isStopped === true)) return undefined;
  const named = (selected: readonly Task[]): readonly NamedTask[] =>
    selected.flatMap((task) => namedTask(task, networkId, names) ?? []).sort(byAddress);
  const starting = named(tasks.filter(isAwaitingPorts));
  return {
    kind: "service",
    networkId,
    serviceId: service.id,
    names,
    ...(virtualIp === undefined ? {} : { virtualIp: bareAddress(virtualIp.address) }),
    ...(waysTo(service).isSticky === true && { isSticky: true }),
    backends: named(tasks.filter(isBackend)),
    ...(starting.length > 0 && { starting }),
  };
}

function namedTask(task: Task, networkId: NetworkId, serviceNames: readonly string[]): NamedTask | undefined {
  const attachment = task.attachments.find((candidate) => candidate.networkId === networkId);
  if (attachment === undefined) return undefined;
  const [name, ...others] = getContainerDnsNames(task);
  // With `hostname: db` in the service db, clients of db must still get the virtual IP alone, or they would bypass the load balancer.
  const names = [name, ...others.filter((other) => !serviceNames.includes(other.toLowerCase()))];
  return { taskId: task.id, address: bareAddress(attachment.address), names };
}

/**
 * Every node answers on every ingress port, even if the service has no backends: then clients are refused instead of
 * left waiting.
 */
export function ingressItems(view: View, service: Service): readonly PortItem[] {
  const ports = ingressPorts(service);
  if (ports.length === 0) return [];
  const tasks = [...view.tasksOfService(service.id)].filter(isBackend);
  // Computed once, because a service can have thousands of ports.
  const options = { ...directIpv6(view, service, tasks), ...waysTo(service) };
  const backends = tasks.flatMap((task) => backendOf(view, task, 0)).sort(byAddress);
  return ports.map((port) => ({
    kind: "port",
    protocol: port.Protocol,
    publishedPort: port.PublishedPort ?? 0,
    mode: "ingress",
    serviceId: service.id,
    ...options,
    backends: backends.map((backend) => ({ ...backend, port: port.TargetPort })),
  }));
}

/**
 * What the service's labels say about how clients reach its tasks: the addresses on which nodes publish its ports, and
 * whether a client stays with one task.
 */
export function waysTo(service: Service | undefined): Pick<PortItem, "on" | "isSticky" | "ipv6"> {
  if (service === undefined) return {};
  const { publishOn, isSticky, isRelayed } = getServiceSettings(service.spec);
  return {
    ...(publishOn !== undefined && { on: publishOn }),
    ...(isSticky && { isSticky: true }),
    ...(isRelayed && { ipv6: "relay" }),
  };
}

/** The ports that every node answers for this service. */
export function ingressPorts(service: Service): Service["endpoint"]["ports"] {
  if (service.removedAt !== undefined) return [];
  return service.endpoint.ports.filter((port) => port.PublishMode === "ingress");
}

/** A task's address on the mesh, once it has one. Tasks on `host` or `none` have none there. */
export function backendOf(view: View, task: Task, port: number): PortItem["backends"] {
  const { id, gatewayAddress, attachments } = task;
  if (
    gatewayAddress === undefined ||
    attachments.some(({ address, networkId }) => address === "" && isExclusive(view.network(networkId)))
  )
    return [];
  return [{ taskId: id, address: gatewayAddress, port, ...(hasIpv6(view, task) && { hasIpv6: true }) }];
}

function byAddress(left: { readonly address: string }, right: { readonly address: string }): number {
  return left.address < right.address ? -1 : 1;
}
