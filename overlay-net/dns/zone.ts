import type { IpFamily } from "../../base/ip/address.ts";
import type { NetworkId } from "../../model/shared/id.ts";
import { formatAddress6 } from "../../model/shared/ipv6.ts";
import type { NamedTask, ServiceItem } from "../../model/task/assignment.ts";
import type { DesiredDataPlane, DesiredNetwork } from "../desired-state.ts";
import { getIpv6Services } from "../ipam/ipv6-services.ts";
import { getNodeGateway } from "../ipam/node-index.ts";
import { findOwnAddress } from "./self-record.ts";

type LocalTask = DesiredDataPlane["tasks"][number];

/** The DNS names that this node can resolve, grouped by network. Also lists the networks of each local task. */
export interface Zone {
  /** The source address of the node's own queries. */
  readonly self: string;
  /** The local tasks, keyed by mesh address. A task's DNS queries come from its mesh address. */
  readonly tasks: ReadonlyMap<string, LocalTask>;
  readonly networks: ReadonlyMap<NetworkId, NetworkNames>;
}

interface NetworkNames {
  readonly name: string;
  /** Maps each lower-case name to its addresses. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
  /** Maps each name to the strongest claim on it. */
  readonly claims?: ReadonlyMap<string, Claim>;
  /** Maps each address to its fully qualified name, for reverse lookups. */
  readonly pointers: ReadonlyMap<string, string>;
  /** On a dual-stack network, the same names with their IPv6 addresses. */
  readonly ipv6?: NetworkNames;
  /** The network from which these names were built. */
  readonly source?: DesiredNetwork;
  /** The names of each stack's services on this network. An entry is built for the stack's first query. */
  readonly byStack?: Map<string, NetworkNames>;
}

/** `since` is 0 unless the name is a `RestrictedName`. The lowest value wins. */
interface Claim {
  readonly since: number;
  readonly stack: string | undefined;
}

/** The services of one stack can always share a name. */
function yieldsTo(claim: Claim | undefined, other: Claim | undefined): boolean {
  return claim !== undefined && other !== undefined && claim.since > other.since && claim.stack !== other.stack;
}

export function buildZone({ self, tasks, networks }: DesiredDataPlane, previous?: Zone): Zone {
  return {
    self: getNodeGateway(self.meshPool, self.slice),
    tasks: new Map(tasks.map((task) => [task.gatewayAddress, keepStackNames(task, previous)])),
    networks: new Map([...networks].map(([id, network]) => [id, buildDualStackNames(network)])),
  };
}

/**
 * Keeps the names of removed services reserved for a task that knew them. Otherwise, a task that loses its database,
 * for example during `stack rm`, would reconnect to the database of another stack.
 */
function keepStackNames(task: LocalTask, previous: Zone | undefined): LocalTask {
  const { id, scope } = task;
  const before = previous?.tasks.get(task.gatewayAddress);
  if (scope === undefined || before?.id !== id || !before.scope || before.scope.names === scope.names) return task;
  const names = new Set([...scope.names, ...before.scope.names]);
  return names.size === scope.names.length ? task : { ...task, scope: { ...scope, names: [...names] } };
}

/**
 * Resolves a name for `client`. Returns [] if the name exists but its service has no started tasks. Returns undefined
 * for an unknown name. A name that the client's stack defines resolves only to services of that stack.
 */
export function lookUpAddresses(
  zone: Zone,
  client: string,
  queryName: string,
  family: IpFamily = 4,
): readonly string[] | undefined {
  const name = queryName.toLowerCase().replace(/\.$/, "");
  const visibleNetworks = getVisibleNetworks(zone, client);
  const scope = zone.tasks.get(client)?.scope;
  if (scope !== undefined) {
    const stackNetworks = visibleNetworks.map((network) => getStackNetwork(network, scope.stack));
    const addresses = lookUpInNetworks(stackNetworks, zone.tasks.get(client), name, family);
    if (addresses !== undefined || isReserved(name, scope.names, visibleNetworks)) return addresses;
  }
  return lookUpInNetworks(visibleNetworks, zone.tasks.get(client), name, family);
}

/** A reserved name also covers the forms `tasks.NAME` and `NAME.NETWORK`. */
function isReserved(queryName: string, reserved: readonly string[], networks: readonly NetworkNames[]): boolean {
  const name = queryName.replace(/^tasks\./, "");
  return ["", ...networks.map((network) => `.${network.name.toLowerCase()}`)].some(
    (suffix) => name.endsWith(suffix) && reserved.includes(name.slice(0, name.length - suffix.length)),
  );
}

function getStackNetwork(network: NetworkNames, stack: string): NetworkNames {
  const { source, byStack } = network;
  const cached = byStack?.get(stack);
  if (cached !== undefined || source === undefined) return cached ?? network;
  const services = source.services.filter((service) => service.stack === stack);
  const names = services.length === source.services.length ? network : buildDualStackNames({ ...source, services });
  byStack?.set(stack, names);
  return names;
}

function lookUpInNetworks(
  visibleNetworks: readonly NetworkNames[],
  client: LocalTask | undefined,
  name: string,
  family: IpFamily,
): readonly string[] | undefined {
  const getNetworkAddresses = (network: NetworkNames, key: string, version: IpFamily): readonly string[] => {
    const listedAddresses = (version === 6 ? network.ipv6 : network)?.addresses.get(key) ?? [];
    const record = client?.ownRecord;
    const entry = record && network.source && findOwnAddress(record, network.source, { name: key, family: version });
    return entry === undefined || listedAddresses.includes(entry) ? listedAddresses : [...listedAddresses, entry];
  };
  // Docker also resolves the NAME.NETWORK form.
  const networksMatchingSuffix = visibleNetworks.filter((network) => name.endsWith(`.${network.name.toLowerCase()}`));
  const holders = [
    ...visibleNetworks.map((network) => ({ network, key: name })),
    ...networksMatchingSuffix.map((network) => ({ network, key: name.slice(0, -network.name.length - 1) })),
  ].filter(({ network, key }) => network.addresses.has(key));
  const claims = holders.map(({ network, key }) => network.claims?.get(key));
  const candidates = holders.filter((_, index) => !claims.some((other) => yieldsTo(claims[index], other)));
  // Take the IPv4 and IPv6 addresses from the same network, because the name may refer to a different service on
  // another network. If the service on one network has no running tasks, use the service of the same name on another
  // network, as Docker does.
  const match = candidates.find(({ network, key }) => getNetworkAddresses(network, key, 4).length > 0) ?? candidates[0];
  return match && getNetworkAddresses(match.network, match.key, family);
}

/** Resolves a reverse lookup (in-addr.arpa or ip6.arpa) for `client`. */
export function lookUpPointer(zone: Zone, client: string, queryName: string): string | undefined {
  const address = parseReverseName(queryName);
  if (address === undefined) return undefined;
  return getVisibleNetworks(zone, client)
    .map((network) => network.pointers.get(address) ?? network.ipv6?.pointers.get(address))
    .find((name) => name !== undefined);
}

function parseReverseName(name: string): string | undefined {
  if (/^(?:\d+\.){4}in-addr\.arpa\.?$/i.test(name)) return name.split(".", 4).reverse().join(".");
  if (!/^(?:[\da-f]\.){32}ip6\.arpa\.?$/i.test(name)) return undefined;
  return formatAddress6(BigInt(`0x${name.split(".", 32).reverse().join("")}`));
}

function getVisibleNetworks(zone: Zone, client: string): readonly NetworkNames[] {
  return (zone.tasks.get(client)?.networks ?? []).flatMap((id) => zone.networks.get(id) ?? []);
}

function buildDualStackNames(network: DesiredNetwork): NetworkNames {
  const names = { ...buildNames(network), source: network, byStack: new Map<string, NetworkNames>() };
  return network.ipv6 === undefined
    ? names
    : { ...names, ipv6: buildNames({ ...network, services: getIpv6Services(network) }) };
}

function buildNames({ name, services }: DesiredNetwork): NetworkNames {
  const addresses = new Map<string, Set<string>>();
  const claims = new Map<string, Claim>();
  // Services may share an alias, and tasks may share a hostname. A shared name resolves to the addresses of all these
  // services or tasks.
  for (const record of services.flatMap(listRecords).sort((left, right) => left.since - right.since)) {
    if (yieldsTo(record, claims.get(record.key))) continue;
    if (!claims.has(record.key)) claims.set(record.key, record);
    const known = addresses.get(record.key) ?? new Set();
    for (const value of record.values) known.add(value);
    addresses.set(record.key, known);
  }
  return {
    name,
    addresses: new Map([...addresses].map(([key, values]) => [key, [...values]])),
    claims,
    pointers: new Map(services.flatMap(getPointers).map(([address, entry]) => [address, `${entry}.${name}`])),
  };
}

interface NameRecord extends Claim {
  readonly key: string;
  readonly values: readonly string[];
}

function listRecords(service: ServiceItem): readonly NameRecord[] {
  const tasks = getStartedTasks(service);
  const startedAddresses = tasks.map((task) => task.address);
  const servingAddresses = [
    ...service.backends,
    ...(service.starting ?? []).filter(({ isWithheld }) => !isWithheld),
  ].map((task) => task.address);
  const restrictedNames = new Map(service.restrictedNames);
  const toRecord = (name: string, values: readonly string[], prefix = ""): NameRecord => ({
    key: prefix + name.toLowerCase(),
    values,
    since: restrictedNames.get(name.toLowerCase()) ?? 0,
    stack: service.stack,
  });
  return [
    ...service.names.flatMap((name) => [
      toRecord(name, service.virtualIp === undefined ? servingAddresses : [service.virtualIp]),
      toRecord(name, startedAddresses, "tasks."),
    ]),
    ...tasks.flatMap(({ names, address }) => names.map((name) => toRecord(name, [address]))),
  ];
}

function getStartedTasks({ backends, starting = [] }: ServiceItem): readonly NamedTask[] {
  return [...backends, ...starting];
}

function getPointers(service: ServiceItem): readonly (readonly [string, string])[] {
  const [name] = service.names;
  const entry = service.virtualIp === undefined || name === undefined ? [] : [[service.virtualIp, name] as const];
  const tasks = getStartedTasks(service).flatMap(({ address, names: [first] }) =>
    first === undefined ? [] : [[address, first] as const],
  );
  return [...entry, ...tasks];
}
