import { getFamily, isIpAddress } from "../../base/ip/address.ts";
import { getHost, joinHostPort, splitHostPort } from "../../model/network/host-port.ts";
import type { MissingAddress } from "../../model/node/missing-address.ts";
import { badRequest } from "../../model/shared/error.ts";
import { isWildcard } from "../api/hosts.ts";
import type { AddressOrigin, Identity } from "../state/identity.ts";
import { type Addresses, chooseAddresses, isInternalInterface } from "./address.ts";
import type { InterfaceAddress } from "./address-source.ts";

type NodeAddresses = Pick<Identity, "advertiseAddress" | "listenAddress" | "dataPathAddress" | "addressOrigins">;

/** New IP addresses or interface names, by flag. */
export type AddressChange = Readonly<Partial<Record<MissingAddress["flag"], string>>>;

/** Returns the addresses by flag. An address that equals the advertised address follows it, and is left out. */
function listAddresses(node: NodeAddresses): readonly Pick<MissingAddress, "flag" | "address">[] {
  const advertised = getHost(node.advertiseAddress);
  const others = [
    { flag: "listen-addr", address: getHost(node.listenAddress) },
    { flag: "data-path-addr", address: node.dataPathAddress },
  ] as const;
  return [{ flag: "advertise-addr", address: advertised }, ...others.filter(({ address }) => address !== advertised)];
}

/** Returns where the node's addresses are on the host, or were when the host last had them. */
export function locateAddresses(
  node: NodeAddresses,
  host: readonly InterfaceAddress[],
): Readonly<Record<string, AddressOrigin>> {
  return Object.fromEntries(
    listAddresses(node).flatMap(({ address }) => {
      const name = host.find((candidate) => candidate.address === address)?.name;
      const origin =
        name === undefined
          ? node.addressOrigins?.[address]
          : { interface: name, isOnlyInterface: listCandidates(address, host).every((other) => other.name === name) };
      return origin === undefined ? [] : [[address, origin]];
    }),
  );
}

/**
 * Returns the addresses that have left the host. A replacement comes from the same interface, so that a node does not
 * move from a private network that is down to a public network. `preferred` is the value of skeind's --advertise-addr.
 */
export function findMissingAddresses(
  node: NodeAddresses,
  host: readonly InterfaceAddress[],
  preferred: string,
): readonly MissingAddress[] {
  return listAddresses(node).flatMap(({ flag, address }) => {
    const origin = node.addressOrigins?.[address];
    if (origin === undefined || host.some((candidate) => candidate.address === address)) return [];
    const candidates = listCandidates(address, host).filter(({ isExpiring }) => isExpiring !== true);
    const isPreferred = (candidate: InterfaceAddress): boolean =>
      flag === "advertise-addr" && [candidate.address, candidate.name].includes(getHost(preferred));
    const replacement =
      candidates.find(isPreferred) ??
      candidates.find(({ name }) => name === origin.interface) ??
      // The interface has another name if a snapshot was restored on other hardware.
      (origin.isOnlyInterface && candidates.length === 1 ? candidates[0] : undefined);
    return [{ flag, address, replacement: replacement?.address }];
  });
}

function listCandidates(address: string, host: readonly InterfaceAddress[]): readonly InterfaceAddress[] {
  return host.filter((other) => getFamily(other.address) === getFamily(address) && !isInternalInterface(other.name));
}

/** Returns the node's addresses after the change. Ports stay the same. Throws SkeinError BAD_REQUEST. */
export async function applyAddressChange(
  node: NodeAddresses,
  change: AddressChange,
  host: readonly InterfaceAddress[],
): Promise<Addresses> {
  const family = getFamily(node.dataPathAddress);
  const resolve = (flag: keyof AddressChange): string | undefined => {
    if (change[flag] === undefined) return undefined;
    const { host: text, port } = splitHostPort(change[flag]);
    if (port !== undefined) throw badRequest(`invalid --${flag} "${change[flag]}": the port cannot change, so omit it`);
    const address = isIpAddress(text)
      ? text
      : host.find((own) => own.name === text && own.isExpiring !== true && getFamily(own.address) === family)?.address;
    if (address !== undefined && (isWildcard(address) || getFamily(address) === family)) return address;
    throw badRequest(`invalid --${flag} "${text}": must be an IPv${family} address, or an interface that has one`);
  };
  const [advertise, listen] = [splitHostPort(node.advertiseAddress), splitHostPort(node.listenAddress)];
  const advertiseHost = resolve("advertise-addr") ?? advertise.host;
  const follow = (address: string): string => (address === advertise.host ? advertiseHost : address);
  const listenHost = resolve("listen-addr") ?? follow(listen.host);
  if (listenHost !== listen.host && !isWildcard(listenHost) && !host.some(({ address }) => address === listenHost))
    throw badRequest(`cannot listen on ${listenHost}: specify one of this host's addresses with --listen-addr`);
  const request = {
    advertise: joinHostPort(advertiseHost, advertise.port ?? 0),
    listen: joinHostPort(listenHost, listen.port ?? 0),
    dataPath: resolve("data-path-addr") ?? follow(node.dataPathAddress),
  };
  return await chooseAddresses({ ...request, defaults: request });
}
