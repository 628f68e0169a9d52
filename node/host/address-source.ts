import { createSocket } from "node:dgram";
import { existsSync, readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { canonicalAddress, type IpFamily, isHostAddress, isIpv6, parseIpv6Groups } from "../../base/ip/address.ts";
import { listInterfaces } from "../../overlay-net/io/kernel/interfaces.ts";

export interface InterfaceAddress {
  readonly name: string;
  readonly address: string;
  /** Whether the address is a temporary or deprecated IPv6 address. */
  readonly isExpiring?: boolean;
}

/** Like `listInterfaceAddresses`, but includes expiring addresses, and does not block the event loop. */
export async function listHostAddresses(): Promise<readonly InterfaceAddress[]> {
  const interfaces = await listInterfaces();
  const expiringAddresses = readExpiringAddresses();
  return Object.entries(interfaces).flatMap(([name, addresses = []]) =>
    addresses
      .filter(({ address }) => isHostAddress(address))
      .map(({ address }) => ({ name, address, isExpiring: expiringAddresses.has(address) })),
  );
}

/** Returns the addresses at which other nodes might be able to reach this host. */
export function listInterfaceAddresses(): readonly InterfaceAddress[] {
  const expiringAddresses = readExpiringAddresses();
  return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses
      .filter(({ address, internal }) => !internal && isHostAddress(address) && !expiringAddresses.has(address))
      .map(({ address }) => ({ name, address })),
  );
}

/**
 * Returns the source address for packets to `host`. A temporary address is replaced with a stable address from the same
 * subnet.
 */
export async function findSourceAddress(host: string, family: IpFamily): Promise<string> {
  const source = await lookUpRouteSource(host, family);
  const name = readExpiringAddresses().get(source);
  const stableAddresses = listInterfaceAddresses().filter(
    (candidate) => candidate.name === name && isIpv6(candidate.address),
  );
  return stableAddresses.find(({ address }) => getSubnetPrefix(address) === getSubnetPrefix(source))?.address ?? source;
}

function getSubnetPrefix(address: string): string {
  return parseIpv6Groups(address).slice(0, 4).join();
}

/** Queries the kernel's routing table. Connecting a UDP socket sends no packets, so the port is arbitrary. */
function lookUpRouteSource(host: string, family: IpFamily): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const socket = createSocket(`udp${family}`);
  socket.once("error", reject).once("connect", () => resolve(socket.address().address));
  socket.connect(9, host);
  return promise.finally(() => socket.close());
}

const [temporary, deprecated] = [0x01, 0x20];

/** Maps each temporary or deprecated IPv6 address, such as a privacy address, to its interface. */
function readExpiringAddresses(): ReadonlyMap<string, string> {
  const path = "/proc/net/if_inet6";
  const rows = existsSync(path) ? readFileSync(path, "utf8").split("\n") : [];
  return new Map(
    rows.flatMap((row) => {
      const [digits = "", , , , flags = "0", name = ""] = row.split(/\s+/);
      if ((Number.parseInt(flags, 16) & (temporary | deprecated)) === 0) return [];
      return [[canonicalAddress(digits.replace(/.{4}(?!$)/g, "$&:")), name] as const];
    }),
  );
}
