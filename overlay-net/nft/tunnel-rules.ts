import { getFamily } from "../../base/ip/address.ts";
import type { DesiredDataPlane } from "../desired-state.ts";
import { meshVni } from "../ipam/vni.ts";
import { defineTable, formatElements, replaceTable } from "./builders.ts";
import { joinScripts, type Script, script, token } from "./script.ts";

/*
 * A VXLAN interface accepts frames from any sender on every host address, so these rules drop frames that do not come
 * from cluster nodes. Other software may use VXLANs on the same UDP port, so the rules match only Skein's VXLAN
 * identifiers. The kernel ensures that each identifier is unique on a port.
 */

export interface Tunnels extends Pick<DesiredDataPlane, "self" | "peers" | "networks"> {
  /** The VXLAN identifiers of networks with attached containers, including networks that are not currently assigned. */
  readonly attached: readonly number[];
}

/** The part of the host's IPv4 table that drops VXLAN packets from unknown senders. */
export function buildTunnelRules(tunnels: Tunnels): readonly Script[] {
  return usesIpv6Underlay(tunnels) ? [] : buildSenderFilter(tunnels);
}

/**
 * The equivalent of `buildTunnelRules` for nodes whose data path address is IPv6. The rules need a separate IPv6 table,
 * because a VXLAN listens only on the IP family of its local address.
 */
export function buildTunnelTable6(tunnels: Tunnels): readonly Script[] {
  if (!usesIpv6Underlay(tunnels)) return [];
  // As in the IPv4 table, VXLAN packets are excluded from connection tracking. The `ct state` match is included only
  // for its side effect: it makes the kernel reassemble IPv6 fragments before they reach the filter.
  const notrackRule = script`udp dport ${token.port(tunnels.self.dataPathPort)} ct state != untracked notrack`;
  return [
    replaceTable(script`ip6 skein`, [
      ...buildSenderFilter(tunnels),
      script`chain untracked_in { type filter hook prerouting priority -300; ${notrackRule}; }`,
      script`chain untracked_out { type filter hook output priority -300; ${notrackRule}; }`,
    ]),
  ];
}

export function usesIpv6Underlay({ self }: Pick<Tunnels, "self">): boolean {
  return getFamily(self.dataPathAddress) === 6;
}

function buildSenderFilter(tunnels: Tunnels): readonly Script[] {
  return [buildNodeSet(tunnels), script`chain strangers { ${hook} ${buildDropRule(tunnels)}; }`];
}

function getNftFamily(tunnels: Pick<Tunnels, "self">): Script {
  return usesIpv6Underlay(tunnels) ? script`ip6` : script`ip`;
}

/**
 * Builds a standalone script with the rules that accept VXLAN packets only from cluster nodes. The script runs before a
 * VXLAN is created or a node is added, so that packets from the new node are accepted immediately. The script never
 * removes a node's address. Outdated addresses are removed by the full table update that follows.
 */
export function buildVxlanSenderAllowRules(tunnels: Tunnels): Script {
  const table = script`${getNftFamily(tunnels)} skein`;
  const lines = [
    ...defineTable(table, [buildNodeSet(tunnels), script`chain strangers { ${hook} }`]),
    script`flush chain ${table} strangers`,
    script`add rule ${table} strangers ${buildDropRule(tunnels)}`,
  ];
  return joinScripts(lines, "\n");
}

/** This hook sees only packets addressed to this host, after fragment reassembly. */
const hook = script`type filter hook input priority -300;`;

function buildNodeSet({ self, peers }: Tunnels): Script {
  const sources = peers.flatMap(({ dataPathAddress, sourceAddresses = [] }) => [
    dataPathAddress,
    ...sourceAddresses.filter((address) => getFamily(address) === getFamily(dataPathAddress)),
  ]);
  const addresses = [...new Set(sources)].map(token.machine);
  const type = usesIpv6Underlay({ self }) ? script`ipv6_addr` : script`ipv4_addr`;
  return script`set nodes { type ${type}; ${formatElements(addresses)} }`;
}

function buildDropRule({ self, networks, attached }: Tunnels): Script {
  const vnis = new Set([meshVni, ...[...networks.values()].map(({ vni }) => vni), ...attached]);
  const vniTokens = [...vnis].sort((left, right) => left - right).map(token.vni);
  // The VXLAN identifier is at bit offset 96, after the UDP header and the first 32 bits of the VXLAN header.
  return script`udp dport ${token.port(self.dataPathPort)} @th,96,24 { ${joinScripts(vniTokens, ", ")} } ${getNftFamily({ self })} saddr != @nodes drop`;
}
