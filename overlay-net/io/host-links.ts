import { readdirSync, readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { isIpv4, isMachineAddress } from "../../base/ip/address.ts";

/** The names of all interfaces in the host's namespace. */
export function hostLinks(): readonly string[] {
  return readdirSync("/sys/class/net");
}

const usualMtu = 1_500;

/** The interface that this node uses to reach other nodes. */
export class UnderlayLink {
  #address: string | undefined;
  #name = "";
  #mtu = usualMtu;

  /** The interface's last known name and MTU. */
  get last(): { readonly name: string; readonly mtu: number } {
    return { name: this.#name, mtu: this.#mtu };
  }

  /**
   * Returns the MTU of the interface with this address. Falls back to the last known MTU if the interface is missing or
   * has no carrier.
   */
  getMtu(address: string): number {
    // Cached, because listing all interfaces takes milliseconds and this runs on every change.
    if (this.#address !== address) {
      const name = linkWith(address);
      if (name === undefined) return this.#name === "" ? mtuBehindNat() : this.#mtu;
      [this.#address, this.#name] = [address, name];
    }
    try {
      this.#mtu = Number(readFileSync(`/sys/class/net/${this.#name}/mtu`, "utf8"));
    } catch {
      this.forget(); // The interface was removed.
    }
    return this.#mtu;
  }

  /** Call this when interfaces or addresses have changed. */
  forget(): void {
    this.#address = undefined;
  }
}

/** The IPv4 address of the default route's interface, if no interface has the data path address. */
export function addressBehindNat(dataPathAddress: string): string | undefined {
  if (!isIpv4(dataPathAddress) || linkWith(dataPathAddress) !== undefined) return undefined;
  const rows = networkInterfaces()[defaultRouteLink() ?? ""] ?? [];
  return rows.find(({ address }) => isIpv4(address) && isMachineAddress(address))?.address;
}

/** Capped at 1500, because cloud NAT gateways do not carry jumbo frames even if the interface does. */
function mtuBehindNat(): number {
  const name = defaultRouteLink();
  try {
    return Math.min(usualMtu, Number(readFileSync(`/sys/class/net/${name}/mtu`, "utf8")));
  } catch {
    return usualMtu; // There is no default route.
  }
}

/** The kernel lists the default route with the lowest metric first. */
function defaultRouteLink(): string | undefined {
  const rows = readFileSync("/proc/net/route", "utf8")
    .split("\n")
    .map((line) => line.split("\t"));
  return rows.find((row) => row[1] === "00000000" && row[7] === "00000000")?.[0];
}

function linkWith(address: string): string | undefined {
  const interfaces = Object.entries(networkInterfaces());
  // An alias is listed as "eth0:1".
  return interfaces.find(([, rows]) => rows?.some((row) => row.address === address))?.[0].split(":")[0];
}
