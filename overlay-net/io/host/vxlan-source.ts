import { getFamily } from "../../../base/ip/address.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";

const localTable = 255;

/**
 * Detects whether the data path address is assigned to this host. Behind 1:1 NAT the address is not assigned, and Linux
 * would drop every packet with that source address. In that case, VXLAN interfaces and probes leave the choice of
 * source address to the routing table.
 */
export class VxlanSource {
  readonly #host: Pick<NetworkStack, "routes">;
  #cachedNatStatus: { readonly address: string; readonly isBehindNat: boolean } | undefined;

  constructor(host: Pick<NetworkStack, "routes">) {
    this.#host = host;
  }

  async isBehindNat(address: string): Promise<boolean> {
    if (this.#cachedNatStatus?.address !== address)
      this.#cachedNatStatus = { address, isBehindNat: !(await this.#hasAddress(address)) };
    return this.#cachedNatStatus.isBehindNat;
  }

  /**
   * Returns whether the address was assigned to the host since the last call, for example by DHCP after boot. The
   * removal of the address is deliberately ignored. Otherwise, after a brief interface outage, every VXLAN interface
   * would be recreated twice: when the address disappears and when it returns.
   */
  async hasAddressAppeared(): Promise<boolean> {
    const cachedNatStatus = this.#cachedNatStatus;
    if (cachedNatStatus?.isBehindNat !== true || !(await this.#hasAddress(cachedNatStatus.address))) return false;
    this.#cachedNatStatus = { ...cachedNatStatus, isBehindNat: false };
    return true;
  }

  /**
   * Checks the local routing table, because the alternatives are unreliable. os.networkInterfaces() omits interfaces
   * without a carrier, and bind() accepts any address if `ip_nonlocal_bind` is set.
   */
  async #hasAddress(address: string): Promise<boolean> {
    const family = getFamily(address);
    const hostRoute = `${address}/${family === 4 ? 32 : 128}`;
    return (await this.#host.routes(family)).some(({ table, to }) => table === localTable && to === hostRoute);
  }
}
