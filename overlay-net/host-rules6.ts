import { isMeshEncrypted } from "../model/network/encryption.ts";
import type { Desired } from "./desired.ts";
import { meshSubnet6, onMesh6 } from "./dual-stack.ts";
import { connectionChains, meshOnlyChain, nodesByMac, portChain, publishedElement } from "./host-rules.ts";
import { gatewayGroup, linkNames } from "./link-name.ts";
import { directPorts, ownAddress6 } from "./mesh6.ts";
import { mssClamp } from "./mss-clamp.ts";
import { replyMark, replyMarkMask, replyMarkTag } from "./reply-mark.ts";
import { elements, replaceTable } from "./rule-text.ts";
import { joined, type Script, script, word } from "./script.ts";
import { sliceSubnet } from "./slice.ts";

export const hostTable6 = script`ip6 skein-mesh`;
const group = word.number(gatewayGroup);
const mesh = script`"${linkNames.mesh}"`;

/** Set if IPv6 forwarding is enabled on the host only for Skein. */
export interface ForwardingGuard {
  /** The interface indexes of the host's bridges. Bridged packets pass through the same hook as routed packets. */
  readonly bridges: readonly number[];
}

/** Builds the nft script for the host's IPv6 table: published ports, reply routing and outbound traffic. */
export function hostRules6(desired: Desired, guard?: ForwardingGuard): Script {
  const { self, tasks } = desired;
  const ports = directPorts(desired.ports);
  const slice = word.subnet6(onMesh6(sliceSubnet(self.meshPool, self.slice)));
  const gateway = word.address6(ownAddress6(self));
  const isDual = ({ networks }: Desired["tasks"][number]): boolean =>
    networks.some((id) => desired.networks.get(id)?.ipv6);
  const addresses = tasks.filter(isDual).map((task) => word.address6(onMesh6(task.gatewayAddress)));
  const peerAddresses = desired.peers.map(
    (peer) => script`${replyMark(peer.slice)} : ${word.address6(ownAddress6({ ...self, slice: peer.slice }))}`,
  );
  // Packets with loopback and link-local addresses cannot be forwarded.
  const publish = script`ip6 daddr != { ::1, fe80::/10 } fib daddr type local meta l4proto . th dport vmap @published`;
  const body = [
    nodesByMac(desired),
    script`map published { type inet_proto . inet_service : verdict; }`,
    script`set itself { type ipv6_addr . ipv6_addr; ${elements(addresses.map((one) => script`${one} . ${one}`))} }`,
    script`chain guard { type filter hook prerouting priority -300; iifgroup ${group} fib saddr . iif oif missing drop; }`,
    ...connectionChains(6, { slice, gateway, meshPool: self.meshPool }),
    // This host may itself be the client that another node forwarded here, and other nodes do not know its IPv6
    // addresses. The reply must return through that node to reverse the NAT. The kernel never routes a locally
    // addressed packet away, so a duplicate is sent instead.
    script`map address_by_node { type mark : ipv6_addr; ${elements(peerAddresses)} }`,
    script`chain own_replies {`,
    script`  type filter hook input priority -300;`,
    script`  iifgroup ${group} meta mark and ${replyMarkMask} == ${replyMarkTag} dup to meta mark map @address_by_node drop`,
    script`}`,
    script`chain apart {`,
    script`  type filter hook forward priority 0;`,
    script`  ip6 daddr ${word.subnet6(meshSubnet6)} iifname != ${mesh} ct state new ct status and dnat == 0 goto refuse`,
    script`}`,
    ...(guard === undefined ? [] : guardChain(guard)),
    ...(isMeshEncrypted(self) ? meshOnlyChain([script`ip6 daddr ${word.subnet6(meshSubnet6)}`]) : []),
    ...mssClamp,
    ...ports.flatMap((port) => portChain(port, 6)),
    script`chain translate_in { type nat hook prerouting priority -100; ${publish}; }`,
    script`chain translate_out { type nat hook output priority -100; ${publish}; }`,
    script`chain masquerade_out {`,
    script`  type nat hook postrouting priority 100;`,
    script`  oifgroup ${group} ip6 saddr . ip6 daddr @itself snat to ${gateway}`,
    script`  ip6 saddr ${slice} oifname != ${mesh} oifgroup != ${group} masquerade`,
    script`}`,
  ];
  return joined([replaceTable(hostTable6, body), ...ports.map((port) => publishedElement(hostTable6, port))], "\n");
}

function guardChain({ bridges }: ForwardingGuard): readonly Script[] {
  return [
    script`chain no_router {`,
    script`  type filter hook forward priority 0; policy drop;`,
    script`  iifname ${mesh} accept; oifname ${mesh} accept; iifgroup ${group} accept; oifgroup ${group} accept;`,
    ...bridges.map(word.number).map((index) => script`  iif ${index} oif ${index} accept`),
    script`}`,
  ];
}
