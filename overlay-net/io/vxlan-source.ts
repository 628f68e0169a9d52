import { familyOf } from "../../base/ip/address.ts";
import type { NetworkStack } from "./kernel/network-stack.ts";

const localTable = 255;

/**
 * Finds out whether the data path address belongs to this host. Behind 1:1 NAT it does not, and Linux would drop every packet with that
 * source address. VXLANs and probes then leave the choice to the routing table.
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
   * Whether the host has got the address since the last call, as from DHCP after a boot. The loss of an address is ignored, so that an
   * interface that is briefly down does not make every VXLAN be created twice.
   */
  async hasAppeared(): Promise<boolean> {
    const known = this.#known;
    if (known?.isBehindNat !== true || !(await this.#hasAddress(known.address))) return false;
    this.#known = { ...known, isBehindNat: false };
    return true;
  }

  /** Node's list of interfaces omits those without a carrier, and bind() accepts any address with `ip_nonlocal_bind`. */
  async #hasAddress(address: string): Promise<boolean> {
    const family = familyOf(address);
    const alone = `${address}/${family === 4 ? 32 : 128}`;
    return (await this.#host.routes(family)).some(({ table, to }) => table === localTable && to === alone);
  }
}
