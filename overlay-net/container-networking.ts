import { attachmentLabel, defaultRouteOption } from "../model/labels/attachment.ts";
import { takeoverLabel } from "../model/labels/takeover.ts";
import { getExtraSubnets, getIpv4Pools } from "../model/network/addressing.ts";
import type { ContainerNetworking, EngineAttachment, EngineNetwork } from "../model/network/container-networking.ts";
import { getVni } from "../model/network/encryption.ts";
import { SkeinError } from "../model/shared/error.ts";
import { contains, parseAddress, parseSubnet, stripPrefixLength } from "../model/shared/ipv4.ts";
import type { Assignments, NetworkItem, SelfItem, TaskItem } from "../model/task/assignment.ts";
import type { NetworkAttachment } from "../model/task/task.ts";
import { getStackLinks } from "./dns/stack-scope.ts";
import { createIpv6Mapper } from "./ipam/dual-stack.ts";
import { getNodeGateway, getNodeSubnet } from "./ipam/node-index.ts";

/** The name of Skein's Docker network driver, and of its IPAM driver. */
export const driverName = "skein";
const gatewayNetworkName = "skein_gateway";
/** The MTU option used by Docker's built-in drivers. 0 lets the driver choose the MTU. */
export const mtuOption = "com.docker.network.driver.mtu";
/** Keys of the options and labels that Skein sets on the engine's networks. */
export const networkOption = { network: "skein.network", vni: "skein.vni", slice: "skein.slice" } as const;
/** Driver options that Skein sets on a container's endpoints. */
export const endpointOption = {
  /** The task's mesh address. Set on the network that provides the default route. */
  mesh: "skein.mesh-address",
  /** The prefix of the container's interface name, such as "eth". The engine appends a number to the prefix. */
  prefix: "skein.interface",
} as const;
/**
 * The first network's interface must be eth0, because applications advertise the address of eth0. All other networks
 * use a different name prefix, because the Docker Engine numbers interfaces with the same prefix in an unpredictable
 * order.
 */
const interfacePrefix = { first: "eth", other: "eth1" } as const;

/**
 * Resolver options that make a container retry a DNS query after one second instead of five, because queries can be
 * lost while skeind restarts.
 *
 * `timeout` appears twice on purpose. musl (Alpine) uses the first value and divides it by the number of attempts (5 s
 * / 5 = 1 s). Other C libraries use the last value (1 s).
 */
const dnsOptions = ["timeout:5", "timeout:1", "attempts:5"] as const;
/** Network names reserved by Docker Engine or Skein. */
const reservedNames: ReadonlySet<string> = new Set([
  "bridge",
  "host",
  "none",
  "default",
  "docker_gwbridge",
  gatewayNetworkName,
]);

/**
 * Returns the network configuration for a task's container: its networks, in the order that the user specified, and its
 * DNS server.
 *
 * The default route uses the first non-internal network, preferring a dual-stack network. If all networks are internal
 * or there are none, it uses the gateway network. There are two exceptions:
 * - As in Docker, a task with no networks and no published ports uses the engine's default bridge.
 * - As in Swarm, networks with built-in engine drivers come first and provide the default route.
 */
export function getContainerNetworking(task: TaskItem, assignments: Assignments): ContainerNetworking {
  const self = assignments.get("self");
  if (self?.kind !== "self")
    throw new SkeinError("UNAVAILABLE", { reason: "this node has not been assigned a mesh subnet yet" });
  const attachedNetworks = task.attachments.map(
    (attachment): AttachedNetwork => ({
      attachment,
      network: getNetworkItem(attachment.networkId, assignments),
    }),
  );
  const localEntries = attachedNetworks.filter(({ network }) => network.vni === 0);
  const overlayEntries = attachedNetworks.filter(({ network }) => network.vni !== 0);
  if (localEntries.length === 0) return getOverlayNetworking(task, overlayEntries, self, assignments);
  const attachments = localEntries.map((entry) => toLocalAttachment(entry, task, overlayEntries));
  // The `host` and `none` networks cannot be combined with other networks.
  if (localEntries.some(({ network }) => network.name === "host" || network.name === "none"))
    return { attachments, dns: [] };
  const options = {
    [endpointOption.prefix]: interfacePrefix.other,
    ...((overlayEntries.length === 0 || localEntries.some(({ network }) => !network.internal)) && {
      [defaultRouteOption]: "false",
    }),
  };
  const toSecondaryAttachment = (entry: EngineAttachment): EngineAttachment => ({
    ...entry,
    driverOptions: { ...entry.driverOptions, ...options },
  });
  const { gateway, ...rest } = getOverlayNetworking(task, overlayEntries, self, assignments);
  if (gateway !== undefined) return { attachments, dns: [], gateway: toSecondaryAttachment(gateway) };
  const all = [...attachments, ...rest.attachments.map(toSecondaryAttachment)];
  const [first] = overlayEntries;
  if (first === undefined) return { attachments: all, dns: [] };
  return { ...rest, attachments: all, ownAddress: stripPrefixLength(first.attachment.address) };
}

function getOverlayNetworking(
  task: TaskItem,
  attachedNetworks: readonly AttachedNetwork[],
  self: SelfItem,
  assignments: Assignments,
): ContainerNetworking {
  const meshAddress = stripPrefixLength(task.gatewayAddress);
  const gateway = { network: getTaskGatewayNetwork(task, self), address: meshAddress };
  // A standalone container always needs a route to Skein's DNS server, because it may have been created with that
  // server in its DNS settings.
  if (attachedNetworks.length === 0 && task.ports.length === 0 && task.spec.Runtime !== "attachment")
    return { attachments: [defaultBridge], dns: [], gateway };
  const nonInternalEntries = attachedNetworks.filter(({ network }) => !network.internal);
  // Prefer a dual-stack network for the default route, because the engine takes the IPv4 and the IPv6 gateway from the
  // same network.
  const egressEntry = nonInternalEntries.find(({ network }) => network.ipv6 !== undefined) ?? nonInternalEntries[0];
  const overlays = attachedNetworks.map((entry, index): EngineAttachment => {
    const prefix = index === 0 ? interfacePrefix.first : interfacePrefix.other;
    const skeinOptions = {
      [endpointOption.prefix]: prefix,
      ...(entry === egressEntry && { [endpointOption.mesh]: meshAddress }),
    };
    const ipv6Address = createIpv6Mapper(entry.network)(entry.attachment.address);
    const links = getStackLinks(task, entry.network, assignments);
    return {
      network: toOverlayNetwork(entry.network),
      ...(links.length > 0 && { links }),
      address: stripPrefixLength(entry.attachment.address),
      ...(ipv6Address !== undefined && { ipv6Address }),
      driverOptions: { ...entry.attachment.driverOptions, ...skeinOptions },
    };
  });
  const driverOptions = {
    [endpointOption.prefix]: attachedNetworks.length === 0 ? interfacePrefix.first : interfacePrefix.other,
  };
  return {
    attachments: egressEntry === undefined ? [...overlays, { ...gateway, driverOptions }] : overlays,
    dns: [getNodeGateway(self.meshPool, self.slice)],
    dnsOptions,
  };
}

/**
 * Returns the Docker network whose subnet contains a local container's address. Returns undefined if no such network is
 * assigned to this node.
 */
export function findEngineNetwork(address: string, assignments: Assignments): EngineNetwork | undefined {
  const networks = [...assignments.values()].flatMap((item) => {
    if (item.kind === "self") return [getSharedGatewayNetwork(item)];
    return item.kind === "network" && item.vni !== 0 ? [toOverlayNetwork(item)] : [];
  });
  return networks.find((network) =>
    getIpv4Pools(network).some(({ subnet }) => contains(parseSubnet(subnet), parseAddress(address))),
  );
}

interface AttachedNetwork {
  readonly attachment: NetworkAttachment;
  readonly network: NetworkItem;
}

/** Returns the engine network definition for an overlay network. */
function toOverlayNetwork(network: NetworkItem): EngineNetwork {
  const skeinOptions = { [networkOption.network]: network.id, [networkOption.vni]: `${getVni(network)}` };
  return {
    name: getEngineName(network),
    driver: driverName,
    ipamDriver: driverName,
    options: { ...network.options, ...skeinOptions },
    labels: { ...network.labels, ...skeinOptions },
    subnet: network.subnet,
    gateway: network.gateway,
    ...getExtraSubnets(network),
    internal: network.internal,
  };
}

/**
 * Returns the gateway network for a task's container. Each standalone container gets a dedicated gateway network,
 * because Docker Engine resolves the names of all containers that share a network. On a shared network, a standalone
 * container's name could shadow a service name. Service containers can share a network, because their names contain a
 * unique id.
 */
function getTaskGatewayNetwork(task: TaskItem, self: SelfItem): EngineNetwork {
  const sharedNetwork = getSharedGatewayNetwork(self);
  if (task.spec.Runtime !== "attachment") return sharedNetwork;
  return {
    ...sharedNetwork,
    name: `${sharedNetwork.name}_${task.id}`,
    labels: { ...sharedNetwork.labels, [attachmentLabel]: task.id },
  };
}

/** Returns the engine network definition for this node's shared gateway network. */
function getSharedGatewayNetwork(self: Pick<SelfItem, "meshPool" | "slice">): EngineNetwork {
  const skeinOptions = { [networkOption.slice]: `${self.slice}` };
  return {
    name: gatewayNetworkName,
    driver: driverName,
    ipamDriver: driverName,
    options: skeinOptions,
    labels: skeinOptions,
    subnet: getNodeSubnet(self.meshPool, self.slice),
    gateway: getNodeGateway(self.meshPool, self.slice),
    internal: false,
  };
}

function getEngineName({ id, name, labels }: NetworkItem): string {
  return reservedNames.has(name) || Object.hasOwn(labels, takeoverLabel) ? `${name}_${id}` : name;
}

/** Returns the attachment for a network with a built-in engine driver. `overlays` are the task's other networks. */
function toLocalAttachment(
  { attachment, network }: AttachedNetwork,
  task: TaskItem,
  overlays: readonly AttachedNetwork[],
): EngineAttachment {
  const { driverOptions } = attachment;
  const baseAttachment = {
    address: stripPrefixLength(attachment.address),
    ...(driverOptions !== undefined && { driverOptions }),
  };
  const { id, name, local, options, subnet, gateway, internal } = network;
  if (local === undefined) return { ...baseAttachment, network: toPredefinedNetwork(name) };
  // If a name should resolve to a virtual IP, do not register it as an alias with the engine. Otherwise the engine's
  // DNS server would answer queries for the name itself, and Skein's resolver would never receive them.
  const vipNames = overlays.flatMap((entry) => [task.serviceName, ...entry.attachment.aliases]);
  const names = task.isCommand === true ? [] : [task.serviceName, ...attachment.aliases];
  const labels = { ...network.labels, [networkOption.network]: id };
  return {
    ...baseAttachment,
    network: {
      name: getEngineName(network),
      ...local,
      ipamDriver: "default",
      options,
      labels,
      subnet,
      gateway,
      internal,
    },
    aliases: names.filter((alias) => !vipNames.includes(alias)),
  };
}

function toPredefinedNetwork(name: string): EngineNetwork {
  const emptyFields = { options: {}, labels: {}, subnet: "", gateway: "", internal: false };
  return { name, driver: name, ipamDriver: "default", ...emptyFields };
}

const defaultBridge: EngineAttachment = { network: toPredefinedNetwork("bridge"), address: "" };

function getNetworkItem(id: string, assignments: Assignments): NetworkItem {
  const item = assignments.get(`network/${id}`);
  if (item?.kind !== "network") throw new SkeinError("NOT_FOUND", { kind: "network", name: id });
  return item;
}
