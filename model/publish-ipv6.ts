import type { Labels } from "./meta.ts";

/** Label on a service: with "relay", nodes accept clients over IPv6 and connect to the tasks over IPv4. */
export const publishIpv6Label = "skein.publish-ipv6";

export function isRelayed(labels: Labels): boolean {
  return labels[publishIpv6Label] === "relay";
}
