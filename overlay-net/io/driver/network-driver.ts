import { getFamily, isIpv4 } from "../../../base/ip/address.ts";
import { connectedOption, defaultRouteOption, reconnectedOption } from "../../../model/labels/attachment.ts";
import type { Pool } from "../../../model/network/addressing.ts";
import type { EngineNetwork } from "../../../model/network/container-networking.ts";
import { requestsEncryption } from "../../../model/network/encryption.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import {
  contains,
  deriveMac,
  formatSubnet,
  parseAddress,
  parseInterface,
  stripPrefixLength,
} from "../../../model/shared/ipv4.ts";
import { endpointOption, mtuOption, networkOption } from "../../container-networking.ts";
import { formatGatewayCidr } from "../../ipam/subnet.ts";
import { linkNames } from "../../links/names.ts";
import { isMtu, token } from "../../nft/script.ts";
import type { AttachmentStore, EndpointRecord, NetworkRecord, OverlayRecord } from "./attachment-store.ts";
import type { PluginMethod } from "./plugin-server.ts";

/** Performs the kernel changes when the engine connects and disconnects containers. */
export interface EndpointHandler {
  /** Creates the endpoint's interfaces. */
  add(endpointId: string, endpoint: EndpointRecord, network: NetworkRecord): Promise<void>;
  /** Called after the endpoint is recorded and can receive traffic. The container's namespace may not exist yet. */
  added(sandbox: string, network: NetworkRecord): Promise<void>;
  /** Removes the endpoint's interfaces. `network` is undefined if the record is lost. */
  remove(endpointId: string, network: NetworkRecord | undefined): Promise<void>;
  /** Called after the engine removes a network. */
  networkRemoved(network: NetworkRecord): Promise<void>;
  /** Returns the definition of the Docker network that contains the address, according to the latest assignments. */
  findNetworkByAddress(address: string): EngineNetworkInfo | undefined;
  /** Returns the address of the DNS server for containers. */
  resolver(): string;
}

interface PluginRequest {
  readonly NetworkID: string;
  readonly EndpointID: string;
  readonly SandboxKey: string;
  readonly Options?: Readonly<Record<string, unknown>>;
  readonly IPv4Data?: readonly { readonly Pool?: string; readonly Gateway?: string }[];
  readonly IPv6Data?: PluginRequest["IPv4Data"] | null;
  readonly Interface?: { readonly Address?: string; readonly AddressIPv6?: string; readonly MacAddress?: string };
}

/**
 * The `skein` Docker network driver. It records the engine's calls and delegates kernel changes to the endpoint
 * handler.
 */
export function createNetworkDriver(
  store: AttachmentStore,
  handler: EndpointHandler,
): Readonly<Record<string, PluginMethod>> {
  const methods: Readonly<Record<string, (call: PluginRequest) => unknown>> = {
    GetCapabilities: () => ({ Scope: "local", ConnectivityScope: "local" }),
    CreateNetwork: (call) => store.setNetwork(call.NetworkID, toNetworkRecord(call)),
    DeleteNetwork: async ({ NetworkID }) => {
      const network = store.network(NetworkID);
      await store.setNetwork(NetworkID, undefined);
      if (network !== undefined) await handler.networkRemoved(network);
    },
    CreateEndpoint: (call) => createEndpoint(store, handler, call),
    EndpointOperInfo: () => ({ Value: {} }),
    Join: (call) => join(store, handler, call),
    // No kernel change is needed here. The container's nftables rules are deleted with its namespace, or are updated at
    // the next reconcile.
    Leave: ({ EndpointID }) => store.leaveSandbox(EndpointID),
    DeleteEndpoint: async ({ EndpointID }) => {
      const knownEndpoint = store.getEndpointWithNetwork(EndpointID);
      store.dropEndpoint(EndpointID);
      await handler.remove(EndpointID, knownEndpoint?.network);
    },
  };
  // The cast is safe because requests follow Docker's plugin protocol and only the engine can reach the socket.
  const entries = Object.entries(methods).map(([name, method]): [string, PluginMethod] => [
    `/NetworkDriver.${name}`,
    (request) => method(request as unknown as PluginRequest),
  ]);
  return Object.fromEntries(entries);
}

function toNetworkRecord({ Options, IPv4Data, IPv6Data }: PluginRequest): NetworkRecord {
  // libnetwork passes the options from `docker network create -o` under this key.
  const options = (Options?.["com.docker.network.generic"] ?? {}) as Readonly<Record<string, string>>;
  const pools = [...(IPv4Data ?? []), ...(IPv6Data ?? [])].map(({ Pool: subnet = "", Gateway = "" }) => ({
    subnet,
    gateway: stripPrefixLength(Gateway),
  }));
  return buildNetworkRecord({ options, ...groupPoolsByFamily(pools) });
}

/** A network's settings, as the Docker Engine passes them to the driver. */
type EngineNetworkInfo = Pick<EngineNetwork, "options" | "subnet" | "gateway" | "morePools"> & { readonly ipv6?: Pool };

/** Groups a network's pools by address family. */
export function groupPoolsByFamily(pools: readonly Pool[]): Omit<EngineNetworkInfo, "options"> {
  const [first = { subnet: "", gateway: "" }, ...morePools] = pools.filter(({ subnet }) => getFamily(subnet) === 4);
  const ipv6 = pools.find(({ subnet }) => getFamily(subnet) === 6);
  return { ...first, morePools, ...(ipv6 !== undefined && { ipv6 }) };
}

/** Builds a network's record from its creation options. */
export function buildNetworkRecord({
  options,
  subnet,
  gateway,
  morePools = [],
  ipv6,
}: EngineNetworkInfo): NetworkRecord {
  const slice = options[networkOption.slice];
  const network = options[networkOption.network];
  // A gateway network has the node index option and no overlay network option. Check both conditions, because a user
  // could set the node index option on an overlay network.
  if (slice !== undefined && network === undefined) return { kind: "gateway", slice: Number(slice), gateway };
  const vni = Number(options[networkOption.vni]);
  if (network === undefined || !(vni > 0)) {
    const reason = "the skein driver cannot be used directly; use docker network create --driver overlay";
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  token.id(network);
  token.vni(vni);
  const mtu = Number(options[mtuOption]);
  return {
    kind: "overlay",
    network: asId(network),
    vni,
    ...(requestsEncryption(options) && { isEncrypted: true }),
    ...(isMtu(mtu) && { mtu }),
    gateway: formatGatewayCidr({ subnet, gateway }),
    ...(morePools.length > 0 && { moreGateways: morePools.map(formatGatewayCidr) }),
    ...(ipv6 !== undefined && { ipv6: { gateway: formatGatewayCidr(ipv6) } }),
  };
}

async function createEndpoint(store: AttachmentStore, handler: EndpointHandler, call: PluginRequest): Promise<unknown> {
  const { NetworkID, EndpointID, Interface, Options } = call;
  const address = stripPrefixLength(Interface?.Address ?? "");
  const mac = deriveMac(address);
  const requestedMac = Interface?.MacAddress ?? "";
  if (requestedMac !== "" && requestedMac !== mac) {
    // Reject a custom MAC address. Other nodes compute a container's MAC address from its IP address, so the container
    // must use that computed address.
    throw new SkeinError("BAD_REQUEST", {
      reason: `custom MAC addresses are not supported on swarm networks; ${address} must use ${mac}`,
    });
  }
  if (store.network(NetworkID) === undefined)
    await store.setNetwork(NetworkID, recoverNetworkRecord(handler, call, address));
  const ipv6 = Interface?.AddressIPv6 && { ipv6Address: stripPrefixLength(Interface.AddressIPv6) };
  store.setEndpoint(EndpointID, { network: NetworkID, address, ...ipv6, ...parseEndpointOptions(Options ?? {}) });
  return { Interface: requestedMac === "" ? { MacAddress: mac } : {} };
}

/** Parses an endpoint's driver options. */
export function parseEndpointOptions(options: Readonly<Record<string, unknown>>): Partial<EndpointRecord> {
  const { [endpointOption.mesh]: mesh, [endpointOption.prefix]: prefix, [defaultRouteOption]: defaultRoute } = options;
  return {
    ...(typeof mesh === "string" && isIpv4(mesh) && { mesh }),
    ...(typeof prefix === "string" && /^[a-z]\w{0,9}$/.test(prefix) && { prefix }),
    ...(options[connectedOption] === "true" && { isConnected: true }),
    ...(options[reconnectedOption] === "true" && { isReconnected: true }),
    ...(defaultRoute === "false" && { isAside: true }),
    ...(defaultRoute === "override" && { isOverride: true }),
  };
}

async function join(store: AttachmentStore, handler: EndpointHandler, call: PluginRequest): Promise<unknown> {
  const { EndpointID, SandboxKey } = call;
  const knownEndpoint = store.getEndpointWithNetwork(EndpointID);
  if (knownEndpoint === undefined) throw new SkeinError("NOT_FOUND", { kind: "endpoint", name: EndpointID });
  const endpoint = { ...knownEndpoint.endpoint, sandbox: SandboxKey };
  await handler.add(EndpointID, endpoint, knownEndpoint.network);
  store.setEndpoint(EndpointID, endpoint);
  await handler.added(SandboxKey, knownEndpoint.network);
  const names = { SrcName: linkNames.container(EndpointID), DstPrefix: endpoint.prefix ?? "eth" };
  return { InterfaceName: names, ...buildRoutes(endpoint, knownEndpoint.network, handler) };
}

/** Route types as defined by libnetwork. */
const [overNextHop, connected] = [0, 1];

/** Without this flag, the engine would attach its own gateway bridge to the container for outbound traffic. */
const disableGatewayServiceFields = { DisableGatewayService: true };

function buildRoutesVia(NextHop: string, ...subnets: readonly string[]): readonly object[] {
  return subnets.map((Destination) => ({ Destination, RouteType: overNextHop, NextHop }));
}

function buildOverlayRoutes(endpoint: EndpointRecord, network: OverlayRecord, handler: EndpointHandler): object {
  const { moreGateways = [], ipv6 } = network;
  const first = network.gateway;
  const ownGateway =
    moreGateways.find((cidr) => contains(parseInterface(cidr), parseAddress(endpoint.address))) ?? first;
  // All subnets of a network share one bridge, so the other subnets are directly connected.
  const subnetRoutes = [first, ...moreGateways]
    .filter((cidr) => cidr !== ownGateway)
    .map((cidr) => ({ Destination: formatSubnet(parseInterface(cidr)), RouteType: connected }));
  const staticRoutes = subnetRoutes.length > 0 && { StaticRoutes: subnetRoutes };
  const Gateway = stripPrefixLength(ownGateway);
  if (endpoint.mesh === undefined || Gateway === "") return { ...disableGatewayServiceFields, ...staticRoutes };
  if (endpoint.isAside)
    return {
      ...disableGatewayServiceFields,
      StaticRoutes: [...subnetRoutes, ...buildRoutesVia(Gateway, `${handler.resolver()}/32`)],
    };
  return {
    Gateway,
    ...staticRoutes,
    ...(ipv6 && endpoint.ipv6Address && { GatewayIPv6: stripPrefixLength(ipv6.gateway) }),
  };
}

/** Returns the routing fields of the Join response. */
function buildRoutes(endpoint: EndpointRecord, network: NetworkRecord, handler: EndpointHandler): object {
  if (network.kind === "overlay") return buildOverlayRoutes(endpoint, network, handler);
  const { gateway } = network;
  const routeToGateway = { Destination: `${gateway}/32`, RouteType: connected };
  if (endpoint.isAside) return { ...disableGatewayServiceFields, StaticRoutes: [routeToGateway] };
  if (!endpoint.isOverride) return { StaticRoutes: [routeToGateway], Gateway: gateway };
  // Add two /1 routes, which take precedence over the container's existing default route.
  return {
    ...disableGatewayServiceFields,
    StaticRoutes: [routeToGateway, ...buildRoutesVia(gateway, "0.0.0.0/1", "128.0.0.0/1")],
  };
}

/**
 * Rebuilds the record of a network that is missing from the store. A record is missing if it was lost or if a backup
 * was restored. The Docker Engine never announces a network twice, so the record is built from the assignments.
 */
function recoverNetworkRecord(handler: EndpointHandler, { NetworkID }: PluginRequest, address: string): NetworkRecord {
  const network = handler.findNetworkByAddress(address);
  if (network !== undefined) return buildNetworkRecord(network);
  const reason = `unknown network ${NetworkID}: remove it from the engine so that Skein can recreate it`;
  throw new SkeinError("PRECONDITION", { reason });
}
