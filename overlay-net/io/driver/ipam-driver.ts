import { getFamily } from "../../../base/ip/address.ts";
import { asString } from "../../../base/json.ts";
import { badRequest } from "../../../model/shared/error.ts";
import { parseInterface } from "../../../model/shared/ipv4.ts";
import { parseInterface6 } from "../../../model/shared/ipv6.ts";
import type { PluginMethod } from "./plugin-server.ts";

const addressSpace = "skein";

/**
 * The Docker IPAM driver for Skein's networks. The driver grants every requested pool and address, because the managers
 * have already allocated them. It keeps no state, so subnets may overlap with each other and with other drivers'
 * networks. `isMesh` identifies mesh addresses.
 */
export function createIpamDriver(isMesh: (address: string) => boolean): Readonly<Record<string, PluginMethod>> {
  return { ...methods, "/IpamDriver.RequestAddress": (request) => requestAddress(request, isMesh) };
}

const methods: Readonly<Record<string, PluginMethod>> = {
  "/IpamDriver.GetCapabilities": () => ({ RequiresMACAddress: false }),
  "/IpamDriver.GetDefaultAddressSpaces": () => ({
    LocalDefaultAddressSpace: addressSpace,
    GlobalDefaultAddressSpace: addressSpace,
  }),
  "/IpamDriver.RequestPool": ({ Pool }) => {
    const pool = asString(Pool);
    if (pool === "") throw badRequest("a network with the skein driver requires the subnet of its swarm network");
    parsePrefix(pool);
    return { PoolID: `${addressSpace}/${pool}`, Pool: pool, Data: {} };
  },
};

function requestAddress(
  { PoolID, Address, Options }: Parameters<PluginMethod>[0],
  isMesh: (address: string) => boolean,
) {
  const prefix = parsePrefix(asString(PoolID).slice(addressSpace.length + 1));
  const address = asString(Address);
  if (address === "")
    throw badRequest("no address was allocated; use docker run --network to attach a container to a swarm network");
  // The cast matches the options format that libnetwork sends.
  const options = Options as { readonly RequestAddressType?: string } | null;
  const isGatewayRequest = options?.RequestAddressType !== undefined;
  // Mesh addresses get a /32 prefix, because traffic between them is routed. On the gateway network, a task's only
  // direct neighbour is its node.
  return {
    Address: `${address}/${getFamily(address) === 4 && isMesh(address) && !isGatewayRequest ? 32 : prefix}`,
    Data: {},
  };
}

/** Throws INVALID if the string is not a subnet. */
function parsePrefix(pool: string): number {
  return (getFamily(pool) === 4 ? parseInterface(pool) : parseInterface6(pool)).prefix;
}
