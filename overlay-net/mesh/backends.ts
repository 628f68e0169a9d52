import type { TaskId } from "../../model/shared/id.ts";
import { parseAddress, parseSubnet, stripPrefixLength } from "../../model/shared/ipv4.ts";
import type { Assignments, ServiceItem, TaskAddress } from "../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../desired-state.ts";
import { createIpv6Mapper, toIpv6MeshAddress } from "../ipam/dual-stack.ts";
import { getTunnelAddress } from "../wireguard/tunnel.ts";

export interface Backend extends TaskAddress {
  /** Absent for a backend of the HTTP proxy, and for a task that only has DNS records. */
  readonly taskId?: TaskId;
}

/** Overlay networks may have overlapping subnets, so the key includes the network. */
export function getAddressKey({ address, networkId }: TaskAddress): string {
  return networkId === undefined ? address : `${networkId}/${address}`;
}

/** Lists the backends of the published ports and services, by address key. */
export function listBackends({ ports, networks }: DesiredDataPlane): Map<string, Backend> {
  const found = new Map<string, Backend>();
  for (const { backends } of ports) for (const backend of backends) found.set(backend.address, backend);
  for (const [networkId, { services }] of networks) {
    for (const { address } of services.flatMap(({ names, starting = [] }) => (names.length > 0 ? starting : [])))
      found.set(getAddressKey({ address, networkId }), { address, networkId });
    for (const { address, taskId } of services.flatMap(({ backends }) => backends))
      found.set(getAddressKey({ address, networkId }), { address, networkId, taskId });
  }
  return found;
}

/**
 * Removes backends, given by address key, from published ports, virtual IPs and DNS records. If that would remove all
 * tasks of a service, the function keeps them all, because the fault may be on this node or may have ended.
 */
export function withoutBackends(desired: DesiredDataPlane, keys: ReadonlySet<string>): DesiredDataPlane {
  if (keys.size === 0) return desired;
  const networks = [...desired.networks].map(
    ([id, network]) =>
      [id, { ...network, services: network.services.flatMap((item) => filterService(item, keys)) }] as const,
  );
  const ports = desired.ports.map((port) => {
    const backends = port.backends.filter(({ address }) => !keys.has(address));
    return backends.length === 0 ? port : { ...port, backends };
  });
  return { ...desired, networks: new Map(networks), ports };
}

/**
 * Like `withoutBackends`, but a virtual IP also loses its last backends, so that it refuses connections instead of
 * letting them time out. These tasks keep their DNS records.
 */
export function withoutDeadBackends(desired: DesiredDataPlane, keys: ReadonlySet<string>): DesiredDataPlane {
  if (keys.size === 0) return desired;
  const refuseIfDead = (service: ServiceItem): ServiceItem => {
    const { networkId, backends, starting = [] } = service;
    const isDead = backends.some(({ address }) => keys.has(getAddressKey({ address, networkId })));
    return isDead ? { ...service, backends: [], starting: [...backends, ...starting] } : service;
  };
  const filtered = withoutBackends(desired, keys);
  const networks = [...filtered.networks].map(
    ([id, network]) => [id, { ...network, services: network.services.map(refuseIfDead) }] as const,
  );
  return { ...filtered, networks: new Map(networks) };
}

function filterService(service: ServiceItem, keys: ReadonlySet<string>): readonly ServiceItem[] {
  const { networkId } = service;
  const isKept = ({ address }: TaskAddress): boolean => !keys.has(getAddressKey({ address, networkId }));
  const tasks = [...service.backends, ...(service.starting ?? [])];
  if (tasks.every(isKept) || !tasks.some(isKept)) return [service];
  const backends = service.backends.some(isKept) ? service.backends.filter(isKept) : service.backends;
  // The removed tasks keep their own DNS names, because a clustered application may need them to become ready again.
  const { virtualIp: _, ...rest } = service;
  return [
    { ...service, backends, starting: service.starting?.filter(isKept) ?? [] },
    { ...rest, names: [], backends: [], starting: tasks.filter((task) => !isKept(task)) },
  ];
}

/**
 * Returns a function that looks up the index of the node that has an address, or undefined for an unused address.
 * Virtual IPs count as local addresses.
 */
export function createOwnerLookup(
  { self, peers, networks }: DesiredDataPlane,
  assignments: Assignments,
): (address: TaskAddress) => number | undefined {
  const { base } = parseSubnet(self.meshPool);
  const nodeIndexes = new Map(peers.map(({ dataPathAddress, slice }) => [dataPathAddress, slice]));
  if (self.encryption !== undefined) for (const { slice } of peers) nodeIndexes.set(getTunnelAddress(slice), slice);
  const known = new Set([self.slice, ...nodeIndexes.values()]);
  const owners = new Map<string, number | undefined>();
  for (const [networkId, { remotes }] of networks) {
    for (const { address, dataPathAddress } of remotes)
      owners.set(getAddressKey({ address, networkId }), nodeIndexes.get(dataPathAddress));
  }
  const local = [...assignments.values()].flatMap((item): readonly Required<TaskAddress>[] => {
    if (item.kind === "service") return [{ address: item.virtualIp ?? "", networkId: item.networkId }];
    if (item.kind === "endpoint") return item.nodeId === self.nodeId ? [item] : [];
    // The item of a new task can arrive before its endpoint.
    return item.kind === "task" && item.isDown !== true ? item.attachments : [];
  });
  for (const { address, networkId } of local) {
    const key = getAddressKey({ address: stripPrefixLength(address), networkId });
    if (!owners.has(key)) owners.set(key, self.slice);
  }
  return (target) => {
    if (target.networkId !== undefined) return owners.get(getAddressKey(target));
    const nodeIndex = Math.floor((parseAddress(target.address) - base) / 256);
    return known.has(nodeIndex) ? nodeIndex : undefined;
  };
}

/** Returns the IPv4 address, followed by its IPv6 counterpart if there is one. */
export function getBothFamilies(
  { address, networkId }: TaskAddress,
  networks: DesiredDataPlane["networks"],
): readonly string[] {
  if (networkId === undefined) return [address, toIpv6MeshAddress(address)];
  const addressing = networks.get(networkId)?.ipv6?.addressing;
  const ipv6Address = addressing && createIpv6Mapper(addressing)(address);
  return ipv6Address === undefined ? [address] : [address, ipv6Address];
}
