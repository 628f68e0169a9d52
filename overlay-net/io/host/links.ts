import { readdirSync, readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { isHostAddress, isIpv4 } from "../../../base/ip/address.ts";
import { type Interfaces, listInterfaces } from "../kernel/interfaces.ts";

/** The names of all interfaces in the host's namespace. */
export function listHostLinks(): readonly string[] {
  return readdirSync("/sys/class/net");
}

const defaultMtu = 1_500;

/** The interface that this node uses to reach other nodes. */
export class UnderlayLink {
  #address: string | undefined;
  #interfaces: Interfaces = {};
  #name = "";
  #mtu = defaultMtu;

  /** The interface's last known name and MTU. */
  get last(): { readonly name: string; readonly mtu: number } {
    return { name: this.#name, mtu: this.#mtu };
  }

  /**
   * Returns the MTU of the interface with this address. Falls back to the last known MTU if the interface is missing or
   * has no carrier.
   */
  getMtu(address: string): number {
    // Only the first call for an address may block. `refresh` keeps the list current afterwards.
    if (this.#address !== address) [this.#address, this.#interfaces] = [address, networkInterfaces()];
    const name = findLinkByAddress(this.#interfaces, address);
    if (name === undefined) return this.#name === "" ? getMtuBehindNat() : this.#mtu;
    this.#name = name;
    try {
      this.#mtu = Number(readFileSync(`/sys/class/net/${name}/mtu`, "utf8"));
    } catch {
      // The interface was removed.
    }
    return this.#mtu;
  }

  /** Call this when interfaces or addresses may have changed. */
  async refresh(): Promise<Interfaces> {
    this.#interfaces = await listInterfaces();
    return this.#interfaces;
  }
}

/**
 * If the host is behind NAT, returns the IPv4 address of the interface that has the default route. The host is behind
 * NAT if none of its interfaces has the data path address.
 */
export function getAddressBehindNat(interfaces: Interfaces, dataPathAddress: string): string | undefined {
  if (!isIpv4(dataPathAddress) || findLinkByAddress(interfaces, dataPathAddress) !== undefined) return undefined;
  const rows = interfaces[getDefaultRouteLink() ?? ""] ?? [];
  return rows.find(({ address }) => isIpv4(address) && isHostAddress(address))?.address;
}

/**
 * The MTU is capped at 1500, because cloud NAT gateways do not support jumbo frames even if the interface supports
 * them.
 */
function getMtuBehindNat(): number {
  const name = getDefaultRouteLink();
  try {
    return Math.min(defaultMtu, Number(readFileSync(`/sys/class/net/${name}/mtu`, "utf8")));
  } catch {
    return defaultMtu; // There is no default route.
  }
}

/** Uses the first default route, because the kernel lists default routes in order of increasing metric. */
function getDefaultRouteLink(): string | undefined {
  const rows = readFileSync("/proc/net/route", "utf8")
    .split("\n")
    .map((line) => line.split("\t"));
  return rows.find((row) => row[1] === "00000000" && row[7] === "00000000")?.[0];
}

function findLinkByAddress(interfaces: Interfaces, address: string): string | undefined {
  // An interface alias has a name such as "eth0:1".
  return Object.entries(interfaces)
    .find(([, rows]) => rows?.some((row) => row.address === address))?.[0]
    .split(":")[0];
}
