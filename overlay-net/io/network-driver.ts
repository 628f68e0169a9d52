import { SkeinError } from "../../base/error.ts";
import { asId } from "../../base/id.ts";
import { familyOf, isIpv4 } from "../../base/ip/address.ts";
import { bareAddress, contains, formatSubnet, macOf, parseAddress, parseInterface } from "../../base/ip/ipv4.ts";
import { connectedOption, defaultRouteOption, reconnectedOption } from "../../model/labels/attachment.ts";
import type { Pool } from "../../model/network/addressing.ts";
import type { EngineNetwork } from "../../model/network/container-networking.ts";
import { requestsEncryption } from "../../model/network/encryption.ts";
import { endpointOption, mtuOption, networkOption } from "../container-networking.ts";
import { linkNames } from "../link-name.ts";
import { isMtu, word } from "../script.ts";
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
  /** Returns the last assigned definition of the engine network that contains the address. */
  networkAt(address: string): Announced | undefined;
  /** An overlay's gateway with its prefix length; "" if it is unknown. */
  gatewayOf(network: OverlayRecord): string;
  /** Returns the address of the DNS server for containers. */
  resolver(): string;
}

interface Call {
  readonly NetworkID: string;
  readonly EndpointID: string;
  readonly SandboxKey: string;
  readonly Options?: Readonly<Record<string, unknown>>;
  readonly IPv4Data?: readonly { readonly Pool?: string; readonly Gateway?: string }[];
  readonly IPv6Data?: Call["IPv4Data"] | null;
  readonly Interface?: { readonly Address?: string; readonly AddressIPv6?: string; readonly MacAddress?: string };
}

/**
 * The `skein` Docker network driver. It records the engine's calls and delegates kernel changes to the endpoint
 * handler.
 */
export function networkDriver(
  store: AttachmentStore,
  attaching: EndpointHandler,
): Readonly<Record<string, PluginMethod>> {
  const methods: Readonly<Record<string, (call: Call) => unknown>> = {
    GetCapabilities: () => ({ Scope: "local", ConnectivityScope: "local" }),
    CreateNetwork: (call) => store.setNetwork(call.NetworkID, announced(call)),
    DeleteNetwork: async ({ NetworkID }) => {
      const network = store.network(NetworkID);
      await store.setNetwork(NetworkID, undefined);
      if (network !== undefined) await attaching.networkRemoved(network);
    },
    CreateEndpoint: (call) => createEndpoint(store, attaching, call),
    EndpointOperInfo: () => ({ Value: {} }),
    Join: (call) => join(store, attaching, call),
    // The nftables rules disappear with the container's namespace, or are updated at the next change.
    Leave: ({ EndpointID }) => store.leaveSandbox(EndpointID),
    DeleteEndpoint: async ({ EndpointID }) => {
      const known = store.endpointWithNetwork(EndpointID);
      store.dropEndpoint(EndpointID);
      await attaching.remove(EndpointID, known?.network);
    },
  };
  // The cast is safe because requests follow Docker's plugin protocol and only the engine can reach the socket.
  const entries = Object.entries(methods).map(([name, method]): [string, PluginMethod] => [
    `/NetworkDriver.${name}`,
    (request) => method(request as unknown as Call),
  ]);
  return Object.fromEntries(entries);
}

function announced({ Options, IPv4Data, IPv6Data }: Call): NetworkRecord {
  // The options of `docker network create -o`, which libnetwork puts under this key.
  const options = (Options?.["com.docker.network.generic"] ?? {}) as Readonly<Record<string, string>>;
  const pools = [...(IPv4Data ?? []), ...(IPv6Data ?? [])].map(({ Pool: subnet = "", Gateway = "" }) => ({
    subnet,
    gateway: bareAddress(Gateway),
  }));
  return networkRecord({ options, ...byFamily(pools) });
}

/** A network as the engine describes it. */
type Announced = Pick<EngineNetwork, "options" | "subnet" | "gateway" | "morePools"> & { readonly ipv6?: Pool };

/** Groups a network's pools by address family. */
export function byFamily(pools: readonly Pool[]): Omit<Announced, "options"> {
  const [first = { subnet: "", gateway: "" }, ...morePools] = pools.filter(({ subnet }) => familyOf(subnet) === 4);
  const ipv6 = pools.find(({ subnet }) => familyOf(subnet) === 6);
  return { ...first, morePools, ...(ipv6 !== undefined && { ipv6 }) };
}

/** Builds a network's record from its creation options. */
export function networkRecord({ options, subnet, gateway, morePools = [], ipv6 }: Announced): NetworkRecord {
  const slice = options[networkOption.slice];
  const network = options[networkOption.network];
  // An overlay also carries user options, which can have any name.
  if (slice !== undefined && network === undefined) return { kind: "gateway", slice: Number(slice), gateway };
  const vni = Number(options[networkOption.vni]);
  if (network === undefined || !(vni > 0)) {
    const reason = "the skein driver cannot be used directly; use docker network create --driver overlay";
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  word.id(network);
  word.vni(vni);
  const mtu = Number(options[mtuOption]);
  const hop = gatewayWithPrefix({ subnet, gateway });
  return {
    kind: "overlay",
    network: asId(network),
    vni,
    ...(requestsEncryption(options) && { isEncrypted: true }),
    ...(isMtu(mtu) && { mtu }),
    ...(hop !== "" && { gateway: hop }),
    ...(morePools.length > 0 && { moreGateways: morePools.map(gatewayWithPrefix) }),
    ...(ipv6 !== undefined && { ipv6: { gateway: gatewayWithPrefix(ipv6) } }),
  };
}

/** Returns the gateway address with its prefix length, or "" if the network has no gateway. */
export function gatewayWithPrefix({ subnet, gateway }: Pick<Announced, "subnet" | "gateway">): string {
  return gateway === "" || subnet === "" ? "" : `${bareAddress(gateway)}/${subnet.split("/")[1]}`;
}

async function createEndpoint(store: AttachmentStore, attaching: EndpointHandler, call: Call): Promise<unknown> {
  const { NetworkID, EndpointID, Interface, Options } = call;
  const address = bareAddress(Interface?.Address ?? "");
  const mac = macOf(address);
  const asked = Interface?.MacAddress ?? "";
  if (asked !== "" && asked !== mac) {
    // The MAC address must be derived from the IP address, because other nodes compute it.
    throw new SkeinError("BAD_REQUEST", {
      reason: `custom MAC addresses are not supported on swarm networks; ${address} must use ${mac}`,
    });
  }
  if (store.network(NetworkID) === undefined) await store.setNetwork(NetworkID, recovered(attaching, call, address));
  const ipv6 = Interface?.AddressIPv6 && { ipv6Address: bareAddress(Interface.AddressIPv6) };
  store.setEndpoint(EndpointID, { network: NetworkID, address, ...ipv6, ...endpointWishes(Options ?? {}) });
  return { Interface: asked === "" ? { MacAddress: mac } : {} };
}

/** Parses an endpoint's driver options. */
export function endpointWishes(options: Readonly<Record<string, unknown>>): Partial<EndpointRecord> {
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

async function join(store: AttachmentStore, attaching: EndpointHandler, call: Call): Promise<unknown> {
  const { EndpointID, SandboxKey } = call;
  const known = store.endpointWithNetwork(EndpointID);
  if (known === undefined) throw new SkeinError("NOT_FOUND", { kind: "endpoint", name: EndpointID });
  const endpoint = { ...known.endpoint, sandbox: SandboxKey };
  await attaching.add(EndpointID, endpoint, known.network);
  store.setEndpoint(EndpointID, endpoint);
  await attaching.added(SandboxKey, known.network);
  const names = { SrcName: linkNames.container(EndpointID), DstPrefix: endpoint.prefix ?? "eth" };
  return { InterfaceName: names, ...routesOf(endpoint, known.network, attaching) };
}

/** libnetwork's route types. */
const [overNextHop, connected] = [0, 1];

/** Otherwise the engine would attach its own gateway bridge for egress. */
const nothing = { DisableGatewayService: true };

function through(NextHop: string, ...subnets: readonly string[]): readonly object[] {
  return subnets.map((Destination) => ({ Destination, RouteType: overNextHop, NextHop }));
}

function overlayRoutes(endpoint: EndpointRecord, network: OverlayRecord, attaching: EndpointHandler): object {
  const { moreGateways = [], ipv6 } = network;
  const first = attaching.gatewayOf(network);
  const own = moreGateways.find((one) => contains(parseInterface(one), parseAddress(endpoint.address))) ?? first;
  // All subnets of a network are on one bridge.
  const others = [first, ...moreGateways]
    .filter((one) => one !== own)
    .map((one) => ({ Destination: formatSubnet(parseInterface(one)), RouteType: connected }));
  const near = others.length > 0 && { StaticRoutes: others };
  const Gateway = bareAddress(own);
  if (endpoint.mesh === undefined || Gateway === "") return { ...nothing, ...near };
  if (endpoint.isAside)
    return { ...nothing, StaticRoutes: [...others, ...through(Gateway, `${attaching.resolver()}/32`)] };
  return { Gateway, ...near, ...(ipv6 && endpoint.ipv6Address && { GatewayIPv6: bareAddress(ipv6.gateway) }) };
}

/** Returns the routing fields of the Join response. */
function routesOf(endpoint: EndpointRecord, network: NetworkRecord, attaching: EndpointHandler): object {
  if (network.kind === "overlay") return overlayRoutes(endpoint, network, attaching);
  const { gateway } = network;
  const toGateway = { Destination: `${gateway}/32`, RouteType: connected };
  if (endpoint.isAside) return { ...nothing, StaticRoutes: [toGateway] };
  if (!endpoint.isOverride) return { StaticRoutes: [toGateway], Gateway: gateway };
  // Two /1 routes take precedence over the container's existing default route.
  return { ...nothing, StaticRoutes: [toGateway, ...through(gateway, "0.0.0.0/1", "128.0.0.0/1")] };
}

/**
 * Rebuilds the record of a network that is missing from the store, because the record was lost or a backup was
 * restored. The engine never announces a network twice, so the assignments are used.
 */
function recovered(attaching: EndpointHandler, { NetworkID }: Call, address: string): NetworkRecord {
  const network = attaching.networkAt(address);
  if (network !== undefined) return networkRecord(network);
  const reason = `unknown network ${NetworkID}: remove it from the engine so that Skein can recreate it`;
  throw new SkeinError("PRECONDITION", { reason });
}
