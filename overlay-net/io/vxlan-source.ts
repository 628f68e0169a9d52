import { familyOf } from "../../base/ip/address.ts";
import type { NetworkStack } from "./kernel/network-stack.ts";

const localTable = 255;

/**
 * Detects whether the data path address is assigned to this host. Behind 1:1 NAT it is not, and Linux would drop every
 * packet with that source address. VXLANs and probes then let the routing table choose the source.
 */
export class VxlanSource {
  readonly #host: Pick<NetworkStack, "routes">;
  #known: { readonly address: string; readonly isBehindNat: boolean } | undefined;

  constructor(host: Pick<NetworkStack, "routes">) {
    this.#host = host;
  }

  async isBehindNat(address: string): Promise<boolean> {
    if (this.#known?.address !== address) this.#known = { address, isBehindNat: !(await this.#hasAddress(address)) };
    return this.#known.isBehindNat;
  }

  /**
   * Returns whether the address was assigned to the host since the last call, such as by DHCP after boot. Losing the
   * address is ignored, so that a brief interface outage does not recreate every VXLAN twice.
   */
  async hasAppeared(): Promise<boolean> {
    const known = this.#known;
    if (known?.isBehindNat !== true || !(await this.#hasAddress(known.address))) return false;
    this.#known = { ...known, isBehindNat: false };
    return true;
  }

  /**
   * Checks the local routing table, because os.networkInterfaces() omits interfaces without a carrier and bind()
   * accepts any address with `ip_nonlocal_bind`.
   */
  async #hasAddress(address: string): Promise<boolean> {
    const family = familyOf(address);
    const alone = `${address}/${family === 4 ? 32 : 128}`;
    return (await this.#host.routes(family)).some(({ table, to }) => table === localTable && to === alone);
  }
}
