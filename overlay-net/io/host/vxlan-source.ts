import { getFamily } from "../../../base/ip/address.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";

const localTable = 255;

/**
 * Detects whether the data path address is assigned to this host. Behind 1:1 NAT the address is not assigned, and Linux
 * would drop every packet that uses it as the source address. In that case, VXLANs and probes let the routing table
 * choose the source address.
 */
export class VxlanSource {
  readonly #host: Pick<NetworkStack, "routes">;
  #cached: { readonly address: string; readonly isBehindNat: boolean } | undefined;

  constructor(host: Pick<NetworkStack, "routes">) {
    this.#host = host;
  }

  async isBehindNat(address: string): Promise<boolean> {
    if (this.#cached?.address !== address) this.#cached = { address, isBehindNat: !(await this.#hasAddress(address)) };
    return this.#cached.isBehindNat;
  }

  /**
   * Returns whether the address was assigned to the host since the last call, for example by DHCP after boot. Removal
   * of the address is ignored. Otherwise a brief interface outage would recreate every VXLAN twice: when the address
   * disappears and when it returns.
   */
  async hasAddressAppeared(): Promise<boolean> {
    const cached = this.#cached;
    if (cached?.isBehindNat !== true || !(await this.#hasAddress(cached.address))) return false;
    this.#cached = { ...cached, isBehindNat: false };
    return true;
  }

  /**
   * Checks the local routing table, because os.networkInterfaces() omits interfaces without a carrier and bind()
   * accepts any address with `ip_nonlocal_bind`.
   */
  async #hasAddress(address: string): Promise<boolean> {
    const family = getFamily(address);
    const hostRoute = `${address}/${family === 4 ? 32 : 128}`;
    return (await this.#host.routes(family)).some(({ table, to }) => table === localTable && to === hostRoute);
  }
}
