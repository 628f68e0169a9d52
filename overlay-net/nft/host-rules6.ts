import { isEncryptionChanging, isMeshEncrypted } from "../../model/network/encryption.ts";
import type { DesiredDataPlane } from "../desired-state.ts";
import { meshSubnet6, toIpv6MeshAddress } from "../ipam/dual-stack.ts";
import { getNodeSubnet } from "../ipam/node-index.ts";
import { gatewayInterfaceGroup, linkNames } from "../links/names.ts";
import { getDirectIpv6Ports, getNodeAddress6 } from "../mesh/ipv6.ts";
import { formatReplyMark, replyMarkMask, replyMarkTag } from "../mesh/reply-mark.ts";
import { formatElements, replaceTable } from "./builders.ts";
import {
  buildConnectionChains,
  buildMeshLeakPreventionChain,
  buildNodeMacMap,
  buildPortChains,
  buildPublishedElement,
  getRejectedMeshAddresses,
  listSecondaryTargets,
} from "./host-rules.ts";
import { mssClampRules } from "./mss-clamp.ts";
import { joinScripts, type Script, script, token } from "./script.ts";

export const hostTable6 = script`ip6 skein-mesh`;
const group = token.number(gatewayInterfaceGroup);
const mesh = script`"${linkNames.mesh}"`;

/** This object is passed only if IPv6 forwarding would be off on the host without Skein. */
export interface ForwardingGuard {
  /**
   * The interface indexes of the host's bridges. They are needed because bridged packets pass through the same
   * netfilter hook as routed packets.
   */
  readonly bridges: readonly number[];
}

/** Builds the nft script for the host's IPv6 table: published ports, reply routing and outbound traffic. */
export function buildHostRules6(desired: DesiredDataPlane, guard?: ForwardingGuard): Script {
  const { self, tasks } = desired;
  const ports = getDirectIpv6Ports(desired.ports);
  const slice = token.subnet6(toIpv6MeshAddress(getNodeSubnet(self.meshPool, self.slice)));
  const gateway = token.address6(getNodeAddress6(self));
  const isDualStack = ({ networks }: DesiredDataPlane["tasks"][number]): boolean =>
    networks.some((id) => desired.networks.get(id)?.ipv6);
  const addresses = tasks.filter(isDualStack).map((task) => token.address6(toIpv6MeshAddress(task.gatewayAddress)));
  const peerAddresses = desired.peers.map(
    (peer) =>
      script`${formatReplyMark(peer.slice)} : ${token.address6(getNodeAddress6({ ...self, slice: peer.slice }))}`,
  );
  // Packets with loopback and link-local addresses cannot be forwarded.
  const publishedPortRule = script`ip6 daddr != { ::1, fe80::/10 } fib daddr type local meta l4proto . th dport vmap @published`;
  const rejected = getRejectedMeshAddresses(desired).map((address) => token.address6(toIpv6MeshAddress(address)));
  const secondaries = listSecondaryTargets(desired, (address) => token.address6(toIpv6MeshAddress(address)));
  const body = [
    buildNodeMacMap(desired),
    script`map published { type inet_proto . inet_service : verdict; }`,
    script`set itself { type ipv6_addr . ipv6_addr; ${formatElements(addresses.map((address) => script`${address} . ${address}`))} }`,
    script`set rejected { type ipv6_addr; ${formatElements(rejected)} }`,
    script`set secondaries { type ipv6_addr . inet_service; ${formatElements(secondaries)} }`,
    script`chain guard { type filter hook prerouting priority -300; iifgroup ${group} fib saddr . iif oif missing drop; }`,
    ...buildConnectionChains(6, { slice, gateway }),
    // Handles a request that this host sent to another node, which then forwarded the request back to a task on this
    // host. The other node cannot masquerade the request, because it does not have a list of this host's IPv6
    // addresses. The reply must still go back through the other node, so that the NAT is undone. However, the reply is
    // addressed to this host, so the kernel would never forward it. The rule therefore sends a copy of the reply to the
    // other node, and drops the original.
    script`map address_by_node { type mark : ipv6_addr; ${formatElements(peerAddresses)} }`,
    script`chain own_replies {`,
    script`  type filter hook input priority -300;`,
    script`  iifgroup ${group} meta mark and ${replyMarkMask} == ${replyMarkTag} dup to meta mark map @address_by_node drop`,
    script`}`,
    script`chain apart {`,
    script`  type filter hook forward priority 0;`,
    script`  ip6 daddr ${token.subnet6(meshSubnet6)} iifname != ${mesh} ct state new ct status and dnat == 0 goto refuse`,
    script`}`,
    ...(guard === undefined ? [] : buildGuardChain(guard)),
    ...(isMeshEncrypted(self) || isEncryptionChanging(self)
      ? buildMeshLeakPreventionChain([script`ip6 daddr ${token.subnet6(meshSubnet6)}`])
      : []),
    ...mssClampRules,
    ...ports.flatMap((port) => buildPortChains(port, 6)),
    script`chain translate_in { type nat hook prerouting priority -100; ${publishedPortRule}; }`,
    script`chain translate_out { type nat hook output priority -100; ${publishedPortRule}; }`,
    script`chain masquerade_out {`,
    script`  type nat hook postrouting priority 100;`,
    script`  oifgroup ${group} ip6 saddr . ip6 daddr @itself snat to ${gateway}`,
    script`  ip6 saddr ${slice} oifname != ${mesh} oifgroup != ${group} masquerade`,
    script`}`,
  ];
  return joinScripts(
    [replaceTable(hostTable6, body), ...ports.map((port) => buildPublishedElement(hostTable6, port))],
    "\n",
  );
}

function buildGuardChain({ bridges }: ForwardingGuard): readonly Script[] {
  return [
    script`chain no_router {`,
    script`  type filter hook forward priority 0; policy drop;`,
    script`  iifname ${mesh} accept; oifname ${mesh} accept; iifgroup ${group} accept; oifgroup ${group} accept;`,
    ...bridges.map(token.number).map((index) => script`  iif ${index} oif ${index} accept`),
    script`}`,
  ];
}
