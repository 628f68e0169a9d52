import { SkeinError } from "../../base/error.ts";
import { familyOf } from "../../base/ip/address.ts";
import { parseInterface } from "../../base/ip/ipv4.ts";
import { parseInterface6 } from "../../base/ip/ipv6.ts";
import type { PluginMethod } from "./plugin-server.ts";

const addressSpace = "skein";

/**
 * Docker's IPAM driver for Skein's networks. It grants every pool and address as requested, because the managers have chosen them. It keeps
 * no state, so networks may overlap with each other and with those of other drivers. `isMesh` recognises gateway addresses.
 */
export function ipamDriver(isMesh: (address: string) => boolean): Readonly<Record<string, PluginMethod>> {
  return { ...methods, "/IpamDriver.RequestAddress": (request) => giveAddress(request, isMesh) };
}

const methods: Readonly<Record<string, PluginMethod>> = {
  "/IpamDriver.GetCapabilities": () => ({ RequiresMACAddress: false }),
  "/IpamDriver.GetDefaultAddressSpaces": () => ({
    LocalDefaultAddressSpace: addressSpace,
    GlobalDefaultAddressSpace: addressSpace,
  }),
  "/IpamDriver.RequestPool": ({ Pool }) => {
    const pool = text(Pool);
    if (pool === "") throw refusal("a network of driver skein needs the subnet that its swarm network has");
    prefixOf(pool);
    return { PoolID: `${addressSpace}/${pool}`, Pool: pool, Data: {} };
  },
};

function giveAddress({ PoolID, Address, Options }: Parameters<PluginMethod>[0], isMesh: (address: string) => boolean) {
  const prefix = prefixOf(text(PoolID).slice(addressSpace.length + 1));
  const address = text(Address);
  if (address === "") throw refusal("containers come to a swarm's network by docker run --network");
  const options = Options as { readonly RequestAddressType?: string } | null; // The options as libnetwork sends them.
  const forGateway = options?.RequestAddressType !== undefined;
  // Gateway addresses get a /32, because they are routed: on that network the task can reach only its own node.
  return { Address: `${address}/${familyOf(address) === 4 && isMesh(address) && !forGateway ? 32 : prefix}`, Data: {} };
}

/** Throws INVALID for a text that is no subnet. */
function prefixOf(pool: string): number {
  return (familyOf(pool) === 4 ? parseInterface(pool) : parseInterface6(pool)).prefix;
}

function text(value: unknown): string {
  return typeof value === "string" ? value : "";
}

function refusal(reason: string): SkeinError {
  return new SkeinError("BAD_REQUEST", { reason });
}
