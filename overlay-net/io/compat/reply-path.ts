// Compatibility: stored data up to 0.1, in the kernel.

import { legacyTable, planLegacyRoutingRemoval } from "../../compat/reply-path.ts";
import { deleteTable } from "../../nft/builders.ts";
import { joinScripts } from "../../nft/script.ts";
import { kernelHasIpv6 } from "../host/ipv6-forwarding.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";

/** The routing configuration that older versions used for replies on the mesh. */
export class LegacyReplyPath {
  readonly #host: NetworkStack;
  #isRemoved = false;

  constructor(host: NetworkStack) {
    this.#host = host;
  }

  /** Call this only after the new IPv4 and IPv6 routes and nftables rules have been applied. */
  async remove(meshPool: string | undefined): Promise<void> {
    if (this.#isRemoved) return;
    const host = this.#host;
    for (const family of kernelHasIpv6() ? ([4, 6] as const) : ([4] as const))
      await host.applyIgnoringMissing(planLegacyRoutingRemoval(await host.rules(family), meshPool, family));
    if (await host.hasTables([legacyTable])) await host.nft(joinScripts(deleteTable(legacyTable), "\n"));
    this.#isRemoved = true;
  }
}
