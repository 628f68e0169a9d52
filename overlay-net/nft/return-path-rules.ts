import { getFamily, type IpFamily } from "../../base/ip/address.ts";
import { deriveMac } from "../../model/shared/ipv4.ts";
import type { DesiredDataPlane, DesiredNetwork, OverlayAddress } from "../desired-state.ts";
import { getReturnMac, linkNames } from "../links/names.ts";
import { getVxlanEndpoint } from "../wireguard/tunnel.ts";
import { defineTable } from "./builders.ts";
import { familyKeywords, joinScripts, type Script, script, toAddressToken, token } from "./script.ts";

/*
 * A node that is down may still run tasks, but has no forwarding entries for newer tasks, or wrong entries if an address
 * has been reused. These rules, in each overlay's namespace, let its tasks reply without skeind:
 *
 * 1. A node uses its return MAC as the source of frames to a down node. Every overlay has a forwarding entry for the
 *    return MAC of every node.
 * 2. The down node records the return MAC of the source address, and sends that address's packets, ARP requests and
 *    neighbour solicitations to it.
 * 3. The first node replaces its return MAC with the MAC address of the task.
 *
 * VXLAN's own learning cannot replace a static entry, and with dynamic entries any container could redirect an address.
 * Flooding would copy the replies to every node.
 */

const table = script`bridge skein`;
const families = [4, 6] as const;
const vxlan = script`{ "${linkNames.vxlan}", "${linkNames.secondVxlan}" }`;
const isReturnMac = script`& ff:ff:ff:ff:00:00 == ${getReturnMac(0)}`;

/** Builds the script that creates the table or replaces its rules. The elements of the sets are kept. */
export function buildReturnPathRules(nodeIndex: number): Script {
  const ownMac = getReturnMac(nodeIndex);
  const chains = [script`learn`, script`deliver`, script`arriving`, script`leaving`];
  const declarations = [
    script`set down_nodes { type ether_addr; }`,
    script`set down_tasks { type ether_addr; }`,
    ...forEachFamily(({ ip, type }) => [
      script`set local_${ip} { type ${type}; }`,
      script`set assigned_${ip} { type ${type}; }`,
      script`map macs_${ip} { type ${type} : ether_addr; }`,
      // An address that returns to its previous node is learned again only after this timeout.
      script`set recent_${ip} { type ${type} . ether_addr; flags dynamic, timeout; timeout 3s; gc-interval 20s; }`,
      script`map learned_${ip} { type ${type} : ether_addr; flags dynamic, timeout; timeout 7d; }`,
    ]),
    script`chain learn { }`,
    script`chain deliver { }`,
    script`chain arriving { type filter hook prerouting priority -300; }`,
    script`chain leaving { type filter hook postrouting priority 0; }`,
  ];
  const rules = [
    ...forEachFamily(({ ip }) => [
      // An abandoned task on a down node must not take its former address from the new owner.
      script`learn ether saddr @down_nodes ${ip} saddr @assigned_${ip} return`,
      script`learn ${ip} saddr . ether saddr @recent_${ip} return`,
      script`learn add @recent_${ip} { ${ip} saddr . ether saddr }`,
      ...buildLearningRules(ip, script`${ip} saddr`),
      script`deliver ether daddr set ${ip} daddr map @macs_${ip} accept`,
      script`leaving oifname ${vxlan} ether daddr @down_tasks ${ip} saddr @local_${ip} ether saddr set ${ownMac}`,
    ]),
    // The solicited-node multicast address of the source.
    ...buildLearningRules(script`ip6`, script`ip6 saddr & ::ff:ffff | ff02::1:ff00:0`),
    script`deliver ether daddr set arp daddr ip map @macs_ip accept`,
    script`deliver ip6 daddr ff02::1:ff00:0/104 ether daddr set ff:ff:ff:ff:ff:ff accept`,
    script`deliver drop`,
    script`arriving iifname ${vxlan} ether saddr ${isReturnMac} jump learn`,
    script`arriving iifname ${vxlan} ether daddr ${ownMac} goto deliver`,
    script`arriving iifname ${vxlan} accept`,
    // Containers must not use return MACs.
    script`arriving ether saddr ${isReturnMac} drop`,
    script`arriving ether daddr ${isReturnMac} drop`,
    ...forEachFamily(({ ip }) => [script`arriving ether daddr set ${ip} daddr map @learned_${ip}`]),
    script`arriving ether daddr set arp daddr ip map @learned_ip`,
  ];
  const lines = [
    ...defineTable(table, declarations),
    ...chains.map((chain) => script`flush chain ${table} ${chain}`),
    ...rules.map((rule) => script`add rule ${table} ${rule}`),
  ];
  return joinScripts(lines, "\n");
}

/** The element is deleted first, because `update` does not change the value of an existing element. */
function buildLearningRules(ip: Script, key: Script): readonly Script[] {
  return [script`delete`, script`add`].map((verb) => script`learn ${verb} @learned_${ip} { ${key} : ether saddr }`);
}

/**
 * Builds the script that fills the sets from new assignments, which supersede the learned addresses. It adds no elements
 * unless a node is down.
 */
export function buildReturnPathElements(network: DesiredNetwork, peers: DesiredDataPlane["peers"]): Script {
  const downNodes = peers.filter(({ isDown }) => isDown);
  const downTunnels = new Set(downNodes.map((node) => getVxlanEndpoint(node, network.isEncrypted)));
  const downTasks = network.remotes.filter(({ dataPathAddress }) => downTunnels.has(dataPathAddress));
  const { locals = [], remotes } = network;
  const senders = downTasks.length === 0 ? [] : locals;
  const assigned = downNodes.length === 0 ? [] : [...locals, ...remotes];
  const lines = [
    ...replaceElements(
      script`down_nodes`,
      downNodes.map(({ slice }) => getReturnMac(slice)),
    ),
    ...replaceElements(script`down_tasks`, downTasks.map(toMacToken)),
    ...forEachFamily(({ ip }, family) => {
      const toTokens = ({ address, ipv6Address }: OverlayAddress): readonly Script[] =>
        [address, ipv6Address ?? []]
          .flat()
          .filter((candidate) => getFamily(candidate) === family)
          .map(toAddressToken);
      const macs = senders.flatMap((task) => toTokens(task).map((address) => script`${address} : ${toMacToken(task)}`));
      return [
        ...replaceElements(script`local_${ip}`, senders.flatMap(toTokens)),
        ...replaceElements(script`assigned_${ip}`, assigned.flatMap(toTokens)),
        // Never flushed, because a node that has recovered may still use the return MAC. An address's MAC is constant.
        ...addElements(script`macs_${ip}`, macs),
        script`flush set ${table} recent_${ip}`,
        script`flush map ${table} learned_${ip}`,
      ];
    }),
  ];
  return joinScripts(lines, "\n");
}

function replaceElements(set: Script, elements: readonly Script[]): readonly Script[] {
  return [script`flush set ${table} ${set}`, ...addElements(set, elements)];
}

function addElements(set: Script, elements: readonly Script[]): readonly Script[] {
  if (elements.length === 0) return [];
  return [script`add element ${table} ${set} { ${joinScripts([...new Set(elements)], ", ")} }`];
}

function toMacToken({ address }: OverlayAddress): Script {
  return token.mac(deriveMac(address));
}

function forEachFamily(
  build: (keywords: (typeof familyKeywords)[IpFamily], family: IpFamily) => readonly Script[],
): readonly Script[] {
  return families.flatMap((family) => build(familyKeywords[family], family));
}
