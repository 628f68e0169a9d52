import {
  contains,
  formatSubnet,
  parseAddress,
  parseInterface,
  stripPrefixLength,
  subnetSize,
} from "../../model/shared/ipv4.ts";
import type { KernelChange } from "../netlink/change.ts";
import { replaceTable } from "../nft/builders.ts";
import { joinScripts, type Script, script, token } from "../nft/script.ts";
import { linkNames } from "./names.ts";

/*
 * Routes traffic on large overlay networks through the local bridge, to avoid overflowing the ARP table. All network
 * namespaces on a host share one ARP table, which holds 1,024 dynamic entries by default. Normally each container needs
 * an entry for every container that it talks to. On a large overlay, containers instead send packets for their own
 * subnets to the bridge's gateway address. The bridge already has permanent entries for all remote tasks, so each
 * container needs only two dynamic entries.
 *
 * `gateways` lists the network's gateway addresses with their prefix lengths, one for each IPv4 subnet.
 */

/**
 * Traffic is routed through the bridge on networks with at least this many containers. Fewer containers cannot fill an
 * ARP table of the default size.
 */
export const minContainersForRouting = 32;

/**
 * Returns the routes for a container's interface. Each subnet gets two routes, one for each half. These routes are more
 * specific than the existing subnet route, so they take precedence.
 */
export function planContainerRoutes(
  link: string,
  address: string,
  gateways: readonly string[],
): readonly KernelChange[] {
  const ownGateway = gateways.find((gateway) => contains(parseInterface(gateway), parseAddress(address)));
  if (ownGateway === undefined) return [];
  const via = stripPrefixLength(ownGateway);
  const subnetHalves = gateways.map(parseInterface).flatMap(({ base, prefix }) => {
    const half = { base, prefix: prefix + 1 };
    return prefix >= 30 ? [] : [half, { ...half, base: base + subnetSize(half) }];
  });
  return [
    // Keep a direct route to the gateway, because the Docker Engine sets a default route only if the gateway is
    // directly reachable.
    { do: "replaceRoute", to: `${via}/32`, link },
    ...subnetHalves.map((half) => ({ do: "replaceRoute", to: formatSubnet(half), via, link }) as const),
  ];
}

/**
 * Builds the nft script that exempts routed packets from connection tracking in the overlay's namespace. Tracking would
 * not work, because that namespace sees only one direction of each routed connection.
 */
export function buildNotrackRules(gateways: readonly string[]): Script {
  const subnets = joinScripts(
    gateways.map((gateway) => token.subnet(formatSubnet(parseInterface(gateway)))),
    ", ",
  );
  return replaceTable(script`ip skein-routing`, [
    script`chain untracked {`,
    script`  type filter hook prerouting priority -300;`,
    script`  iifname "${linkNames.bridge}" ip saddr { ${subnets} } ip daddr { ${subnets} } notrack`,
    script`}`,
  ]);
}
