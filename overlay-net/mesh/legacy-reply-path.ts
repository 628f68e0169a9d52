import type { IpFamily } from "../../base/ip/address.ts";
import { formatAddress, parseSubnet } from "../../base/ip/ipv4.ts";
import { getNextHop6 } from "../ipam/dual-stack.ts";
import { linkNames } from "../links/names.ts";
import type { KernelChange, MarkRule } from "../netlink/change.ts";
import type { RuleRow } from "../netlink/observed.ts";
import { script } from "../nft/script.ts";
import { replyMarkBits } from "./reply-mark.ts";
import { hasRule } from "./reply-routes.ts";

/*
 * Older versions route all mesh replies to one placeholder neighbour, whose MAC an nftables egress hook replaces. That path keeps working
 * until reply-routes.ts has replaced it, so that an upgrade loses no packet. Its rule has the higher priority, so after a downgrade the
 * rules of reply-routes.ts have no effect.
 */

export const legacyTable = script`netdev skein`;
export const legacyMac = "02:ee:ff:ff:ff:ff";

const table = 5_077;
const rule: MarkRule = { priority: 5_077, mark: replyMarkBits.tag, mask: replyMarkBits.tagMask, table };

/** The placeholder neighbour's address. No node has index 0. */
export function getLegacyHop(meshPool: string, family: IpFamily): string {
  return family === 4 ? formatAddress(parseSubnet(meshPool).base) : getNextHop6(0);
}

/** Returns the changes that remove the rule, its route and the neighbour. Returns no changes if the rule is absent. */
export function planLegacyRoutingRemoval(
  rules: readonly RuleRow[],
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
