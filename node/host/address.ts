import { networkInterfaces } from "node:os";
import { getErrorMessage } from "../../base/error.ts";
import { canonicalAddress, getFamily, type IpFamily, isHostAddress, isIpAddress } from "../../base/ip/address.ts";
import { getHost, joinHostPort, splitHostPort } from "../../model/network/host-port.ts";
import { badRequest } from "../../model/shared/error.ts";
import { isWildcard } from "../api/hosts.ts";
import { findSourceAddress, type InterfaceAddress, listInterfaceAddresses } from "./address-source.ts";

export interface AddressRequest {
  /** The value that the client sent. It is empty, or it is an address or interface name with an optional port. */
  readonly advertise: string;
  readonly dataPath: string;
  readonly listen: string;
  /** The values of the daemon's flags. They are used for any setting that the client left empty. */
  readonly defaults: { readonly advertise: string; readonly dataPath: string; readonly listen: string };
  /** The address of another node that must be able to reach this node, if known. */
  readonly peer?: string;
}

export interface Addresses {
  /** "host:port", with an IPv6 address in brackets. */
  readonly advertise: string;
  readonly listen: string;
  /** An IP address without a port. */
  readonly dataPath: string;
}

const defaultPort = 2377;
const defaultListenAddress = "0.0.0.0:2377";

/** Chooses the addresses that this node listens on and advertises. Throws SkeinError BAD_REQUEST if they cannot be determined. */
export async function chooseAddresses(request: AddressRequest): Promise<Addresses> {
  const { defaults } = request;
  // Docker clients send the default listen address if the user did not specify an address. Treat that default as unset,
  // so that the daemon's flag applies.
  const requestedListen =
    request.listen === "" || request.listen === defaultListenAddress ? defaults.listen : request.listen;
  const requestedAdvertise = [request.advertise, defaults.advertise].find((text) => text !== "");
  const requestedDataPath = [request.dataPath, defaults.dataPath].find((text) => text !== "");
  const family = detectFamily([requestedAdvertise, requestedDataPath, requestedListen, request.peer]);
  const listen = resolveHostPort(requestedListen, { what: "listen address", family }, defaultPort);
  const advertise =
    requestedAdvertise === undefined
      ? {
          host: isWildcard(listen.host) ? await detectLocalAddress(request.peer, family) : listen.host,
          port: listen.port,
        }
      : resolveHostPort(requestedAdvertise, { what: "advertise address", family }, listen.port);
  if (isWildcard(advertise.host))
    throw badRequest("advertise address must be a non-zero IP address or network interface");
  const advertiseFamily = getFamily(advertise.host);
  const dataPath = resolveAddress(requestedDataPath ?? advertise.host, {
    what: "data path address",
    family: advertiseFamily,
  });
  if (!isHostAddress(dataPath)) {
    throw badRequest(
      `invalid data path address "${dataPath}": it is not reachable from other nodes - specify one with --data-path-addr`,
    );
  }
  requireFamily(advertise.host, { "--data-path-addr": dataPath, "--listen-addr": listen.host });
  // Docker treats 0.0.0.0 as all addresses of both IP families.
  const listenHost = advertiseFamily === 6 && isWildcard(listen.host) ? "::" : listen.host;
  return {
    listen: joinHostPort(listenHost, listen.port),
    advertise: joinHostPort(advertise.host, advertise.port),
    dataPath,
  };
}

/** Whether the address is assigned to an interface of this host. */
export function isLocalAddress(address: string): boolean {
  return Object.values(networkInterfaces()).some((all = []) => all.some((entry) => entry.address === address));
}

/** Other nodes cannot reach the addresses of loopback, of container bridges, or of Skein's own interfaces. */
export function isInternalInterface(name: string): boolean {
  return /^(lo$|skein|docker|br-|veth|mesh|cni|virbr)/.test(name);
}

/** Adds the default port if the address has none. */
export function withDefaultPort(address: string): string {
  const { host, port = defaultPort } = splitHostPort(address);
  return joinHostPort(host, port);
}

/** Returns the IP family of the first non-wildcard address, or IPv4 if there is none. */
function detectFamily(addresses: readonly (string | undefined)[]): IpFamily {
  return getFamily(
    addresses.map((text = "") => getHost(text)).find((host) => isIpAddress(host) && !isWildcard(host)) ?? "",
  );
}

function requireFamily(advertised: string, byFlag: Readonly<Record<string, string>>): void {
  const family = getFamily(advertised);
  for (const [flag, address] of Object.entries(byFlag)) {
    if (isWildcard(address) || getFamily(address) === family) continue;
    throw badRequest(
      `the advertise address ${advertised} is IPv${family} but ${address} is not: all nodes in a swarm must use the same IP family - ` +
        `specify an IPv${family} address with ${flag}`,
    );
  }
}

interface AddressField {
  readonly what: string;
  /** The IP family to prefer if an interface has both IPv4 and IPv6 addresses. */
  readonly family: IpFamily;
}

function resolveHostPort(text: string, field: AddressField, fallbackPort: number): { host: string; port: number } {
  const { host, port = fallbackPort } = splitHostPort(text);
  if (port < 1 || port > 65_535)
    throw badRequest(`invalid ${field.what} "${text}": the port must be between 1 and 65535`);
  return { host: resolveAddress(host, field), port };
}

function resolveAddress(text: string, { what, family }: AddressField): string {
  if (isIpAddress(text)) return canonicalAddress(text);
  const [found] = preferFamily(
    family,
    listInterfaceAddresses().filter(({ name }) => name === text),
  );
  if (found !== undefined) return found.address;
  throw badRequest(`invalid ${what} "${text}": must be an IP address or the name of an interface that has one`);
}

function preferFamily(family: IpFamily, all: readonly InterfaceAddress[]): readonly InterfaceAddress[] {
  const preferred = all.filter(({ address }) => getFamily(address) === family);
  return preferred.length > 0 ? preferred : all;
}

/** Returns the source address for packets to `peer`. Without a peer, returns this host's only address. */
async function detectLocalAddress(peer: string | undefined, family: IpFamily): Promise<string> {
  if (peer !== undefined) return findAddressForPeer(peer, family);
  const found = listInterfaceAddresses().filter(({ name }) => !isInternalInterface(name));
  const candidates = preferFamily(family, found);
  const [only] = candidates;
  if (candidates.length === 1 && only !== undefined) return only.address;
  if (candidates.length === 0) {
    throw badRequest("could not find the system's IP address - specify one with --advertise-addr");
  }
  const addressList = candidates.map(({ name, address }) => `${address} on interface ${name}`).join(", ");
  throw badRequest(
    `could not choose an IP address to advertise since this system has multiple addresses (${addressList}) - ` +
      "specify one with --advertise-addr",
  );
}

async function findAddressForPeer(peer: string, preferred: IpFamily): Promise<string> {
  const host = getHost(peer);
  // Try both IP families for a hostname, because it may resolve to either family.
  const families = isIpAddress(host) ? [getFamily(host)] : new Set([preferred, 4, 6] as const);
  const reasons: string[] = [];
  for (const family of families) {
    try {
      return await findSourceAddress(host, family);
    } catch (error) {
      reasons.push(`over IPv${family}: ${getErrorMessage(error)}`);
    }
  }
  throw badRequest(
    `no route to ${peer} ${reasons.join("; ")} - every node needs an address in the managers' IP family and a route to the managers`,
  );
}
