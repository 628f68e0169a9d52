import { networkInterfaces } from "node:os";
import { getErrorMessage, SkeinError } from "../base/error.ts";
import { canonicalAddress, familyOf, type IpFamily, isIpAddress, isMachineAddress } from "../base/ip/address.ts";
import { getHost, joinHostPort, splitHostPort } from "../model/network/host-port.ts";
import { type InterfaceAddress, interfaceAddresses, sourceTowards } from "./address-source.ts";
import { isAny } from "./hosts.ts";

export interface AddressRequest {
  /** What the client sent: "", an address or an interface's name, each with or without a port. */
  readonly advertise: string;
  readonly dataPath: string;
  readonly listen: string;
  /** The daemon's own flags, which apply where the client sent nothing. */
  readonly defaults: { readonly advertise: string; readonly dataPath: string; readonly listen: string };
  /** The address of a node that must be able to reach this one, if known. */
  readonly peer?: string;
}

export interface Addresses {
  /** "host:port", with an IPv6 address in brackets. */
  readonly advertise: string;
  readonly listen: string;
  /** Without port. */
  readonly dataPath: string;
}

const standardPort = 2377;
const standardListen = "0.0.0.0:2377";

/** Chooses the addresses that this node listens on and advertises. Throws SkeinError BAD_REQUEST if they cannot be determined. */
export async function chooseAddresses(request: AddressRequest): Promise<Addresses> {
  const { defaults } = request;
  // Docker's clients send the standard address if their user named none, so the daemon's flag applies then.
  const listenWish = request.listen === "" || request.listen === standardListen ? defaults.listen : request.listen;
  const wanted = [request.advertise, defaults.advertise].find((text) => text !== "");
  const dataPathWish = [request.dataPath, defaults.dataPath].find((text) => text !== "");
  const family = familyIn([wanted, dataPathWish, listenWish, request.peer]);
  const listen = hostAndPort(listenWish, { what: "listen address", family }, standardPort);
  const advertise =
    wanted === undefined
      ? { host: isAny(listen.host) ? await ownAddress(request.peer, family) : listen.host, port: listen.port }
      : hostAndPort(wanted, { what: "advertise address", family }, listen.port);
  if (isAny(advertise.host)) throw refuse("advertise address must be a non-zero IP address or network interface");
  const own = familyOf(advertise.host);
  const dataPath = addressOf(dataPathWish ?? advertise.host, { what: "data path address", family: own });
  if (!isMachineAddress(dataPath)) {
    throw refuse(
      `invalid data path address "${dataPath}": other nodes cannot send to it - specify one with --data-path-addr`,
    );
  }
  requireFamily(advertise.host, { "--data-path-addr": dataPath, "--listen-addr": listen.host });
  // For Docker, 0.0.0.0 stands for the addresses of both families.
  const listenHost = own === 6 && isAny(listen.host) ? "::" : listen.host;
  return {
    listen: joinHostPort(listenHost, listen.port),
    advertise: joinHostPort(advertise.host, advertise.port),
    dataPath,
  };
}

/** Whether this machine has the address. */
export function isOwnAddress(address: string): boolean {
  return Object.values(networkInterfaces()).some((all = []) => all.some((own) => own.address === address));
}

/** Adds the standard port if the address has none. */
export function withPort(address: string): string {
  const { host, port = standardPort } = splitHostPort(address);
  return joinHostPort(host, port);
}

/** The family of the first of these that is a particular address; IPv4 if none is. */
function familyIn(texts: readonly (string | undefined)[]): IpFamily {
  return familyOf(texts.map((text = "") => getHost(text)).find((host) => isIpAddress(host) && !isAny(host)) ?? "");
}

function requireFamily(advertised: string, byFlag: Readonly<Record<string, string>>): void {
  const family = familyOf(advertised);
  for (const [flag, address] of Object.entries(byFlag)) {
    if (isAny(address) || familyOf(address) === family) continue;
    throw refuse(
      `the advertise address ${advertised} is IPv${family} and ${address} is not: a swarm uses one family between its nodes - ` +
        `specify an IPv${family} address with ${flag}`,
    );
  }
}

interface Wish {
  readonly what: string;
  /** The family to take where an interface has addresses of both. */
  readonly family: IpFamily;
}

function hostAndPort(text: string, wish: Wish, standard: number): { host: string; port: number } {
  const { host, port = standard } = splitHostPort(text);
  if (port < 1 || port > 65_535) throw refuse(`invalid ${wish.what} "${text}": the port must be between 1 and 65535`);
  return { host: addressOf(host, wish), port };
}

function addressOf(text: string, { what, family }: Wish): string {
  if (isIpAddress(text)) return canonicalAddress(text);
  const [found] = preferring(
    family,
    interfaceAddresses().filter(({ name }) => name === text),
  );
  if (found !== undefined) return found.address;
  throw refuse(`invalid ${what} "${text}": it is neither an IP address nor an interface with one`);
}

function preferring(family: IpFamily, all: readonly InterfaceAddress[]): readonly InterfaceAddress[] {
  const preferred = all.filter(({ address }) => familyOf(address) === family);
  return preferred.length > 0 ? preferred : all;
}

/** The source address of packets to `peer`, or this machine's only address. */
async function ownAddress(peer: string | undefined, family: IpFamily): Promise<string> {
  if (peer !== undefined) return addressTowards(peer, family);
  // Addresses of container bridges are left out: they come and go, and no other node can reach them.
  const found = interfaceAddresses().filter(({ name }) => !/^(docker|br-|veth|mesh|cni|virbr)/.test(name));
  const candidates = preferring(family, found);
  const [only] = candidates;
  if (candidates.length === 1 && only !== undefined) return only.address;
  if (candidates.length === 0) {
    throw refuse("could not find the system's IP address - specify one with --advertise-addr");
  }
  const shown = candidates.map(({ name, address }) => `${address} on interface ${name}`).join(", ");
  throw refuse(
    `could not choose an IP address to advertise since this system has multiple addresses (${shown}) - ` +
      "specify one with --advertise-addr",
  );
}

async function addressTowards(peer: string, preferred: IpFamily): Promise<string> {
  const host = getHost(peer);
  // A name may have addresses of either family.
  const families = isIpAddress(host) ? [familyOf(host)] : new Set([preferred, 4, 6] as const);
  const reasons: string[] = [];
  for (const family of families) {
    try {
      return await sourceTowards(host, family);
    } catch (error) {
      reasons.push(`over IPv${family}: ${getErrorMessage(error)}`);
    }
  }
  throw refuse(
    `no route to ${peer} ${reasons.join("; ")} - every node needs an address of the managers' family, and a route to them`,
  );
}

function refuse(reason: string): SkeinError {
  return new SkeinError("BAD_REQUEST", { reason });
}
