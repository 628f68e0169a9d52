import { getFamily, type IpFamily } from "../../base/ip/address.ts";
import type { SelfItem } from "../../model/task/assignment.ts";
import { getNextHop6, toIpv6MeshAddress } from "../ipam/dual-stack.ts";
import { getNodeGateway } from "../ipam/node-index.ts";
import type { KernelChange } from "../netlink/change.ts";
import type { Link } from "../netlink/observed.ts";
import { formatElements, replaceTable } from "../nft/builders.ts";
import { familyKeywords, joinScripts, type Script, script, toAddressToken, token } from "../nft/script.ts";
import { gatewayInterfaceGroup, getGatewayMac, getUplinkMac, linkNames } from "./names.ts";
import { planMtuChange } from "./vxlan.ts";

/*
 * A task has one interface per network, and one overlay network provides the task's default route. A veth pair, called
 * the uplink, connects that overlay's namespace to the host. The namespace applies NAT between the task's overlay
 * address and its mesh address. The host's rules refer only to mesh addresses.
 */

/** The overlay network fields that an uplink needs. */
export interface UplinkNetwork {
  readonly vni: number;
  readonly mtu: number;
  /** The gateway's address with its prefix length. The tasks use this address as their next hop. */
  readonly gateway: string;
  /** The gateways of the additional IPv4 subnets and the IPv6 subnet. */
  readonly moreGateways?: readonly string[];
  readonly ipv6?: { readonly gateway: string };
}

/** A NAT mapping between a task's mesh address and its overlay address. */
export interface AddressMapping {
  readonly mesh: string;
  readonly address: string;
  readonly ipv6Address?: string;
}

/** Returns the IPv4 mappings, followed by an IPv6 mapping for each dual-stack task. */
export function withIpv6Mappings(mappings: readonly AddressMapping[]): readonly AddressMapping[] {
  return [
    ...mappings,
    ...mappings.flatMap(({ mesh, ipv6Address: address }) =>
      address === undefined ? [] : [{ mesh: toIpv6MeshAddress(mesh), address }],
    ),
  ];
}

/**
 * Returns the changes that connect an overlay's namespace to the host. The changes on the host come first, followed by
 * the changes in the namespace.
 */
export function planUplinkSetup(
  { vni, mtu, gateway, moreGateways = [] }: UplinkNetwork,
  self: Pick<SelfItem, "meshPool" | "slice">,
  { namespace, hostLinks }: { readonly namespace: string; readonly hostLinks: readonly Link[] },
): { readonly host: readonly KernelChange[]; readonly namespace: readonly KernelChange[] } {
  const link = linkNames.uplink(vni);
  const uplinkInterface = linkNames.exit;
  const mac = getGatewayMac(self.slice);
  const current = hostLinks.find(({ name }) => name === link);
  const hop = getNodeGateway(self.meshPool, self.slice);
  const peer = { link: uplinkInterface, mac: getUplinkMac(self.slice), mtu, namespace };
  const addresses = [gateway, ...moreGateways].map(
    (address) => ({ do: "addAddress", link: linkNames.bridge, address }) as const,
  );
  if (current?.mac === mac) {
    return {
      host: planMtuChange(current, mtu),
      namespace: [{ do: "setMtu", link: uplinkInterface, mtu }, ...addresses],
    };
  }
  return {
    host: [
      ...(current === undefined ? [] : [{ do: "deleteLink", link } as const]),
      { do: "addVeth", link, mac, mtu, group: gatewayInterfaceGroup, peer },
      { do: "up", link },
    ],
    namespace: [
      ...addresses,
      { do: "up", link: uplinkInterface },
      { do: "replaceNeighbour", link: uplinkInterface, address: hop, mac },
      { do: "replaceRoute", to: "default", via: hop, link: uplinkInterface },
    ],
  };
}

/**
 * Returns the changes in the overlay's namespace that route IPv6 to the host. IPv6 must be enabled on the bridge and
 * the uplink.
 */
export function planUplinkSetup6(gateway: string, nodeIndex: number): readonly KernelChange[] {
  const [link, via] = [linkNames.exit, getNextHop6(nodeIndex)];
  return [
    { do: "addAddress", link: linkNames.bridge, address: gateway },
    { do: "replaceNeighbour", link, address: via, mac: getGatewayMac(nodeIndex) },
    { do: "replaceRoute", to: "default", via, link },
  ];
}

/** Returns the changes that add a route from the host to a task's mesh address. */
export function planTaskRoute(mesh: string, vni: number, nodeIndex: number): readonly KernelChange[] {
  const link = linkNames.uplink(vni);
  return [
    { do: "replaceNeighbour", link, address: mesh, mac: getUplinkMac(nodeIndex) },
    { do: "replaceRoute", to: toHostRoute(mesh), link },
  ];
}

/** The changes that undo `planTaskRoute`. */
export function planTaskRouteRemoval(mesh: string, vni: number): readonly KernelChange[] {
  const link = linkNames.uplink(vni);
  return [
    { do: "deleteRoute", to: toHostRoute(mesh), link },
    { do: "deleteNeighbour", link, address: mesh },
  ];
}

function toHostRoute(address: string): string {
  return `${address}/${getFamily(address) === 4 ? 32 : 128}`;
}

function getTableName(family: IpFamily): Script {
  return script`${familyKeywords[family].ip} skein`;
}

/**
 * Builds the nft script for the overlay's namespace. The script applies NAT between the mesh address and the overlay
 * address of each local task.
 */
export function buildNatRules(all: readonly AddressMapping[], family: IpFamily = 4): Script {
  const { ip, type } = familyKeywords[family];
  const mappings = all.filter(({ mesh }) => getFamily(mesh) === family);
  const uplinkInterface = script`"${linkNames.exit}"`;
  return replaceTable(getTableName(family), [
    script`map inward { type ${type} : ${type}; ${formatElements(mappings.map(formatInboundElement))} }`,
    script`map outward { type ${type} : ${type}; ${formatElements(mappings.map(formatOutboundElement))} }`,
    script`chain arriving { type nat hook prerouting priority -100; iifname ${uplinkInterface} dnat to ${ip} daddr map @inward; }`,
    script`chain leaving { type nat hook postrouting priority 100; oifname ${uplinkInterface} snat to ${ip} saddr map @outward; }`,
    // Drop packets that would be routed straight back to the host. Such packets occur when their destination task has
    // just exited.
    script`chain returned { type filter hook forward priority 0; iifname ${uplinkInterface} oifname ${uplinkInterface} drop; }`,
    ...(family === 4 ? dnsUnreachableSuppressionRules : []),
  ]);
}

const dnsUnreachableSuppressionRules = [
  // Drop ICMP "port unreachable" errors for DNS queries, because clients retry a lost query but not a refused query.
  // These errors occur while this process exits, because its sockets close before the DNS redirect is removed. The rule
  // identifies DNS by the destination port of the original packet, which is embedded in the ICMP error.
  script`chain patient {`,
  script`  type filter hook output priority 0;`,
  script`  icmp type destination-unreachable icmp code port-unreachable @th,240,16 53 drop`,
  script`}`,
];

/** Builds the nft script that updates the NAT mappings from `before` to `next`. */
export function diffNatRules(before: readonly AddressMapping[], next: readonly AddressMapping[]): Script {
  const has = (mappings: readonly AddressMapping[], { mesh, address }: AddressMapping): boolean =>
    mappings.some((mapping) => mapping.mesh === mesh && mapping.address === address);
  const removed = before.filter((mapping) => !has(next, mapping));
  const added = next.filter((mapping) => !has(before, mapping));
  const buildElementCommands = (verb: Script, mappings: readonly AddressMapping[]): readonly Script[] =>
    mappings.flatMap((mapping) => [
      script`${verb} element ${getTableName(getFamily(mapping.mesh))} inward { ${formatInboundElement(mapping)} }`,
      script`${verb} element ${getTableName(getFamily(mapping.mesh))} outward { ${formatOutboundElement(mapping)} }`,
    ]);
  return joinScripts(
    [...buildElementCommands(script`delete`, removed), ...buildElementCommands(script`add`, added)],
    "\n",
  );
}

export const dnsRedirectTable = script`ip skein-names`;

/**
 * Builds the chain that redirects the tasks' DNS queries to a resolver in the overlay's namespace. The chain's table is
 * removed when this process exits. Queries then go to the resolver on the host again, so DNS keeps working even if a
 * different Skein version is started next.
 */
export function buildDnsRedirect(self: Pick<SelfItem, "meshPool" | "slice">): readonly Script[] {
  const resolverAddress = token.address(getNodeGateway(self.meshPool, self.slice));
  const bridge = script`"${linkNames.bridge}"`;
  return [
    script`chain questions {`,
    script`  type nat hook prerouting priority -110;`,
    script`  iifname ${bridge} ip daddr ${resolverAddress} meta l4proto { tcp, udp } th dport 53 redirect`,
    script`}`,
  ];
}

function formatInboundElement({ mesh, address }: AddressMapping): Script {
  return script`${toAddressToken(mesh)} : ${toAddressToken(address)}`;
}

function formatOutboundElement({ mesh, address }: AddressMapping): Script {
  return script`${toAddressToken(address)} : ${toAddressToken(mesh)}`;
}
