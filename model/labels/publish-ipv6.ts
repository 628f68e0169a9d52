import type { Labels } from "../cluster/meta.ts";

/** Service label: with "relay", nodes accept IPv6 clients and proxy them to the tasks over IPv4. */
export const publishIpv6Label = "skein.publish-ipv6";

export function isRelayed(labels: Labels): boolean {
  return labels[publishIpv6Label] === "relay";
}
