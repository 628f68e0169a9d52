import type { Labels } from "../cluster/meta.ts";
import { parseLabel } from "./table/read.ts";

/**
 * Service label that restricts published ports to the given node addresses. By default, and with the value
 * "all", ports are published on all addresses.
 */
export const publishOnLabel = "skein.publish-on";

/** Returns the addresses and subnets in the label, or undefined if the ports are published everywhere. */
export function parsePublishOn(labels: Labels): readonly string[] | undefined {
  const addresses = parseLabel(labels, publishOnLabel);
  return addresses === "all" ? undefined : addresses;
}

/**
 * Service label: `client-ip` sends all connections from the same client address to the same task, for as long as that
 * task runs.
 */
const stickyLabel = "skein.sticky";

export function isSticky(labels: Labels): boolean {
  return labels[stickyLabel] === "client-ip";
}

/** Service label: with "relay", nodes accept IPv6 clients and proxy them to the tasks over IPv4. */
const publishIpv6Label = "skein.publish-ipv6";

export function usesIpv6Relay(labels: Labels): boolean {
  return labels[publishIpv6Label] === "relay";
}
