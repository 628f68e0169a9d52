import { hasManagedAddresses } from "../../../model/network/local.ts";
import type { Network } from "../../../model/network/network.ts";
import { getRequestedService, getServingService, hasServingConfig, isHeld } from "../../../model/release/hold.ts";
import type { ConfiguredService, Service, VirtualIp } from "../../../model/service/service.ts";
import type { PortConfig } from "../../../model/service/spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NetworkId } from "../../../model/shared/id.ts";
import { parseSubnet } from "../../../model/shared/ipv4.ts";
import { isTerminal, type NetworkAttachment, type Task } from "../../../model/task/task.ts";
import { allocateNextAddress, findPool, getIpv6AddressField } from "../../../overlay-net/ipam/network-address.ts";
import { allocatePort } from "../../../overlay-net/ipam/published-port.ts";
import type { Draft } from "../../store/draft.ts";
import { getNetworks, portKey } from "../../store/index.ts";
import { isPortTaken, yieldsPorts } from "../../store/published-ports.ts";
import { isAddressTaken } from "../../store/reads.ts";
import { releaseAddress } from "../../store/stopped-containers.ts";
import { withBlockedReason } from "./blocked-reason.ts";
import { findNetworkReuseWaitReason } from "./network-reuse.ts";

/**
 * Allocates the ports and virtual IPs that a service's spec requires, keeping existing allocations. Returns the updated
 * service.
 */
export function allocateEndpoint(draft: Draft, service: Service): Service {
  // While an update waits for its release command or canary, allocate the ports and virtual IPs of the previous spec.
  // The new ports and networks take effect when the update proceeds.
  const servingService = getServingService(service);
  const ports = allocatePorts(draft, servingService);
  const virtualIps = allocateVirtualIps(draft, servingService);
  const endpoint = { ports, virtualIps };
  if (JSON.stringify(endpoint) === JSON.stringify(service.endpoint)) return service;
  const next = { ...service, endpoint };
  draft.put("service", next);
  for (const key of new Set(ports.map(portKey))) movePreviewPort(draft, key, next);
  return next;
}

function movePreviewPort(draft: Draft, key: string, owner: Service): void {
  if (yieldsPorts(draft, owner)) return;
  for (const other of draft.find("service", "port", key).filter((each) => yieldsPorts(draft, each))) {
    const ports = other.endpoint.ports.filter((port) => port.PublishMode === "host" || portKey(port) !== key);
    allocateEndpoint(draft, { ...other, endpoint: { ...other.endpoint, ports } });
  }
}

/** Whether services get virtual IPs on the network. Predefined and local networks have none. */
export function hasVirtualIps(draft: Draft, id: string): boolean {
  const network = draft.get("network", id);
  return network !== undefined && network.kind !== "predefined" && network.kind !== "local";
}

/**
 * Allocates an address for a new task on each of the service's networks. If a network is full, returns that network
 * instead.
 */
function allocateAttachments(
  draft: Draft,
  service: Service,
  task: Task,
  fullNetworks: Set<NetworkId>,
): { readonly attachments: readonly NetworkAttachment[] } | { readonly full: Network } {
  const attachments: NetworkAttachment[] = [];
  const found: FreeAddress[] = [];
  // While an update waits for its release command or canary, old and new tasks have different specs, so use the task's
  // own networks.
  const networks = isHeld(service) ? (task.spec.Networks ?? []) : getNetworks(getServingService(service));
  for (const { Target, Aliases = [], DriverOpts, Address } of networks) {
    const network = draft.get("network", Target);
    if (network === undefined || attachments.some(({ networkId }) => networkId === network.id)) continue;
    const shouldAllocate = hasManagedAddresses(network) && (Address !== undefined || !fullNetworks.has(network.id));
    const free =
      (shouldAllocate ? findFreeAddress(draft, network, Address, task) : undefined) ??
      findDownNodeAddress(draft, task, network);
    if (free === undefined && hasManagedAddresses(network)) {
      if (Address === undefined) fullNetworks.add(network.id);
      return { full: network };
    }
    if (free !== undefined) found.push(free);
    const driver = DriverOpts === undefined ? {} : { driverOptions: DriverOpts };
    const address = free?.address ?? "";
    attachments.push({
      networkId: network.id,
      address,
      ...getIpv6AddressField(network, address),
      aliases: Aliases,
      ...driver,
    });
  }
  // Reserve the addresses only after a free address has been found on every network. If any network is full, the task
  // must not hold any address.
  for (const free of found) advanceNextHost(draft, free);
  return { attachments };
}

/**
 * Allocates the addresses of a new task, so that the task can be scheduled. `fullNetworks` caches the networks that
 * have no free address. This function skips those networks, and adds any other full network to the cache.
 */
export function withAttachments(draft: Draft, service: Service, task: Task, fullNetworks: Set<NetworkId>): Task {
  const wait = findNetworkReuseWaitReason(
    draft,
    hasServingConfig(task) ? getServingService(service) : getRequestedService(service),
  );
  if (wait !== undefined)
    return task.status.error === wait ? task : { ...task, status: { ...task.status, error: wait } };
  const allocation = allocateAttachments(draft, service, task, fullNetworks);
  if ("full" in allocation) {
    const { id: networkId, spec } = allocation.full;
    return withBlockedReason(task, {
      kind: "networkFull",
      networkId,
      error: `no address left on network ${spec.Name}`,
    });
  }
  const { attachments } = allocation;
  const { error: _, blocked: __, ...status } = task.status;
  return { ...task, attachments, status: { ...status, state: "pending", message: "pending task scheduling" } };
}

function allocatePorts(draft: Draft, service: ConfiguredService): readonly PortConfig[] {
  const before = service.endpoint.ports;
  const chosenPorts = new Set<string>();
  return (service.spec.EndpointSpec?.Ports ?? []).flatMap((port) => {
    // Host-mode ports are allocated per task, not per service. If the spec has no port number, a port is chosen when
    // the task is assigned to a node.
    if (port.PublishMode === "host") return [port];
    const findExistingPort = () => before.find((old) => isSamePortEntry(old, port) && !chosenPorts.has(portKey(old)));
    const requested = (port.PublishedPort ?? 0) > 0 ? port.PublishedPort : undefined;
    const publishedPort =
      requested ?? findExistingPort()?.PublishedPort ?? findFreePort(draft, port.Protocol, chosenPorts);
    if (publishedPort === undefined) return [];
    const allocation = { ...port, PublishedPort: publishedPort };
    chosenPorts.add(portKey(allocation));
    return [allocation];
  });
}

function isSamePortEntry(old: PortConfig, port: PortConfig): boolean {
  return old.PublishMode === port.PublishMode && old.Protocol === port.Protocol && old.TargetPort === port.TargetPort;
}

function findFreePort(draft: Draft, protocol: string, chosenPorts: ReadonlySet<string>): number | undefined {
  try {
    return allocatePort(protocol, (key) => chosenPorts.has(key) || isPortTaken(draft, key));
  } catch (error) {
    if (error instanceof SkeinError) return undefined; // No free port remains, so the port stays unpublished, as in Swarm.
    throw error;
  }
}

function allocateVirtualIps(draft: Draft, service: ConfiguredService): readonly VirtualIp[] {
  if (service.spec.EndpointSpec?.Mode === "dnsrr") return [];
  const desiredNetworkIds = new Set(getNetworks(service).map(({ Target }) => Target));
  return [...desiredNetworkIds].flatMap((target) => {
    const network = draft.get("network", target);
    if (network === undefined || !hasVirtualIps(draft, target)) return [];
    const kept = service.endpoint.virtualIps.find(({ networkId }) => networkId === network.id);
    const free = kept === undefined ? findFreeAddress(draft, network) : undefined;
    if (free !== undefined) advanceNextHost(draft, free);
    const address = kept?.address ?? free?.address;
    return address === undefined ? [] : [{ networkId: network.id, address, ...getIpv6AddressField(network, address) }];
  });
}

interface FreeAddress {
  readonly network: Network;
  readonly address: string;
  /** The position at which the next search for a free address starts. */
  readonly nextHost: number;
}

/**
 * Returns the requested address if it is free, or else the network's next free address if no address was requested. If
 * the network is full, reclaims the address of a stopped container.
 */
function findFreeAddress(
  draft: Draft,
  knownNetwork: Network,
  desired?: string,
  forTask?: Task,
): FreeAddress | undefined {
  const network = draft.network(knownNetwork.id) ?? knownNetwork;
  if (desired !== undefined)
    return isAddressTaken(draft, network.id, desired) ? undefined : { network, ...withPrefix(network, desired) };
  const allocation = allocateNextAddress(network, (address) => isAddressTaken(draft, network.id, address));
  if (allocation !== undefined) return { network, ...allocation };
  return releaseAddress(draft, network.id, forTask) ? findFreeAddress(draft, network, desired, forTask) : undefined;
}

/**
 * Handles a full node-local network, such as a macvlan network. Returns the address of an earlier task in the same
 * replica slot if the node of that task is down.
 *
 * Users give a service a fixed address by configuring a range with a single address. If that address could not be
 * reused, it would be unavailable until the node returns. Only the same slot may reuse the address. When the node
 * returns, one of the slot's two tasks is stopped, which resolves the address conflict.
 */
function findDownNodeAddress(draft: Draft, { serviceId, slot }: Task, network: Network): FreeAddress | undefined {
  if (network.kind !== "local" || network.subnet === "" || slot === 0) return undefined;
  const tasks = [...draft.tasksOfService(serviceId)].filter((task) => task.slot === slot && !isTerminal(task));
  const isLost = ({ nodeId }: Task): boolean => nodeId !== undefined && draft.node(nodeId)?.status.state === "down";
  const getAddress = (task: Task) => task.attachments.find(({ networkId }) => networkId === network.id)?.address ?? [];
  const used = new Set(tasks.filter((task) => !isLost(task)).flatMap(getAddress));
  const address = tasks.flatMap(getAddress).find((candidate) => !used.has(candidate));
  return address === undefined ? undefined : { network, address, nextHost: network.nextHost };
}

function withPrefix(network: Network, address: string): Pick<FreeAddress, "address" | "nextHost"> {
  return { address: `${address}/${parseSubnet(findPool(network, address).subnet).prefix}`, nextHost: network.nextHost };
}

/**
 * Advances the network's search position past this address. This does not mark the address as taken. An address is
 * taken once it is stored in a task or service.
 */
function advanceNextHost(draft: Draft, { network, nextHost }: FreeAddress): void {
  draft.put("network", { ...network, nextHost });
}
