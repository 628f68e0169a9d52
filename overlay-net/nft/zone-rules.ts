import { parseSubnet } from "../../model/shared/ipv4.ts";
import { linkNames, zonedMeshInterfaceGroup } from "../links/names.ts";
import { defineTable } from "./builders.ts";
import { joinScripts, type Script, script, token } from "./script.ts";

/*
 * A client may use the same source port for connections to two nodes. If both nodes choose the same task, the
 * connections have identical addresses and ports after DNAT. The task's node therefore tracks each ingress node's TCP
 * connections in a separate conntrack zone. Replies stay in the default zone, so the kernel detects the collision and
 * gives the second connection another source port.
 *
 * An open connection is reset if its zone changes. The rules therefore have their own table, which a downgrade leaves
 * in place. They also ignore a mesh0 outside their interface group, because its connections are in the default zone.
 */

export const zoneTable = script`inet skein-zones`;

/** Builds the nft script that creates or updates the table. */
export function buildZoneRules(meshPool: string): Script {
  const { base, prefix } = parseSubnet(meshPool);
  // The last two bytes of the sender's MAC address are its node index.
  const setZone = script`ct original zone set @ll,80,16`;
  // An ICMP error must use the zone of the packet that it quotes, or path MTU discovery fails. These expressions read
  // the protocol and the destination address from the quoted IP header.
  const quotesTcpReply = script`@th,136,8 6 @th,192,32 and ${token.number(2 ** 32 - 2 ** (32 - prefix))} != ${token.number(base)}`;
  const quotesTcpReply6 = script`@th,112,8 6`;
  const body = [
    script`chain zones {`,
    script`  type filter hook prerouting priority -300;`,
    script`  iifgroup != ${token.number(zonedMeshInterfaceGroup)} accept`,
    script`  iifname != "${linkNames.mesh}" accept`,
    // A mesh address belongs to one node, so its connections cannot collide.
    script`  ip saddr != ${token.subnet(meshPool)} meta l4proto tcp ${setZone}`,
    script`  icmp type destination-unreachable ${quotesTcpReply} ${setZone}`,
    script`  meta nfproto ipv6 meta l4proto tcp ${setZone}`,
    script`  icmpv6 type <= packet-too-big ${quotesTcpReply6} ${setZone}`,
    script`}`,
  ];
  // The table is flushed instead of replaced, because a packet can miss both the old and the new base chain.
  return joinScripts(
    [script`table ${zoneTable}`, script`flush table ${zoneTable}`, ...defineTable(zoneTable, body)],
    "\n",
  );
}
