// Compatibility: stored data up to 0.1, in the kernel.

import type { IpFamily } from "../../base/ip/address.ts";
import { formatAddress, parseSubnet } from "../../base/ip/ipv4.ts";
import { getNextHop6 } from "../ipam/dual-stack.ts";
import { linkNames } from "../links/names.ts";
import { replyMarkBits } from "../mesh/reply-mark.ts";
import { hasRule } from "../mesh/reply-routes.ts";
import type { KernelChange, MarkRule } from "../netlink/change.ts";
import type { RuleEntry } from "../netlink/observed.ts";
import { script } from "../nft/script.ts";

/*
 * Removes the reply routing that older Skein versions set up. Those versions route all mesh replies to one placeholder
 * neighbour, and an nftables egress hook then rewrites the destination MAC address.
 *
 * To avoid packet loss during an upgrade, the old routing is removed only after reply-routes.ts has set up the new
 * routing. A downgrade needs no cleanup: the old routing rule has a higher priority, so the rules from reply-routes.ts
 * have no effect.
 */

export const legacyTable = script`netdev skein`;
export const legacyMac = "02:ee:ff:ff:ff:ff";

const table = 5_077;
const rule: MarkRule = { priority: 5_077, mark: replyMarkBits.tag, mask: replyMarkBits.tagMask, table };

/** Returns the address of the placeholder neighbour. The address is derived from the unused node index 0. */
export function getLegacyHop(meshPool: string, family: IpFamily): string {
  return family === 4 ? formatAddress(parseSubnet(meshPool).base) : getNextHop6(0);
}

/** Returns the changes that remove the rule, its route and the neighbour. Returns no changes if the rule is absent. */
export function planLegacyRoutingRemoval(
  rules: readonly RuleEntry[],
  meshPool: string | undefined,
  family: IpFamily,
): readonly KernelChange[] {
  if (!hasRule(rules, rule)) return [];
  const ruleRemoval: KernelChange = { do: "deleteRule", ...rule, family };
  if (meshPool === undefined) return [ruleRemoval];
  const [link, via] = [linkNames.mesh, getLegacyHop(meshPool, family)];
  return [
    ruleRemoval,
    { do: "deleteRoute", to: "default", via, link, table },
    { do: "deleteNeighbour", link, address: via },
  ];
}
