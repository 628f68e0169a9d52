import type { NetworkInterfaceInfo } from "node:os";
import { toDataView } from "../../../base/bytes.ts";
import { decodeAddress, kernelFamily } from "../../netlink/address.ts";
import { libc, readMemory, readString } from "./ffi.ts";

type InterfaceAddress = Pick<NetworkInterfaceInfo, "address" | "family" | "internal" | "cidr">;
export type Interfaces = NodeJS.Dict<readonly InterfaceAddress[]>;

/** IFF_UP and IFF_RUNNING. */
const activeFlags = 0x41;
const loopbackFlag = 0x8;
/** The layout of `struct ifaddrs` on 64-bit hosts. */
const entry = { next: 0, name: 8, flags: 16, address: 24, netmask: 32, length: 40 } as const;

/**
 * Like `os.networkInterfaces()`, but on a worker thread. The call needs the kernel's RTNL lock, which starting
 * containers can hold for longer than the heartbeat timeout.
 */
export async function listInterfaces(): Promise<Interfaces> {
  const result = new Uint8Array(8);
  await new Promise<void>((resolve, reject) => {
    libc().getInterfaces.async(result, (error, code) =>
      error === null && code === 0 ? resolve() : reject(error ?? new Error("failed to list the network interfaces")),
    );
  });
  const first = toDataView(result).getBigUint64(0, true);
  try {
    const byName = Map.groupBy(readEntries(first), ([name]) => name);
    return Object.fromEntries([...byName].map(([name, rows]) => [name, rows.map(([, address]) => address)]));
  } finally {
    libc().freeInterfaces(first);
  }
}

function* readEntries(first: bigint): Iterable<readonly [string, InterfaceAddress]> {
  for (let next = first; next !== 0n; ) {
    const view = toDataView(readMemory(next, entry.length));
    const getPointer = (offset: number): bigint => view.getBigUint64(offset, true);
    next = getPointer(entry.next);
    const flags = view.getUint32(entry.flags, true);
    const address = (flags & activeFlags) === activeFlags && decodeAddress(readAddress(getPointer(entry.address)));
    if (!address) continue;
    const mask = readAddress(getPointer(entry.netmask)) ?? [];
    const prefix = [...mask].reduce((sum, byte) => sum + byte.toString(2).replaceAll("0", "").length, 0);
    const name = readString(getPointer(entry.name));
    const family = address.includes(":") ? "IPv6" : "IPv4";
    yield [name, { address, family, internal: (flags & loopbackFlag) !== 0, cidr: `${address}/${prefix}` }];
  }
}

/** Returns the IP address in a `sockaddr`, or undefined for another address family. */
function readAddress(pointer: bigint): Uint8Array | undefined {
  const family = pointer === 0n ? undefined : toDataView(readMemory(pointer, 2)).getUint16(0, true);
  if (family === kernelFamily[4]) return readMemory(pointer + 4n, 4);
  return family === kernelFamily[6] ? readMemory(pointer + 8n, 16) : undefined;
}
