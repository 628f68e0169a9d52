import { getFamily, type IpFamily, isIpv4 } from "../../base/ip/address.ts";
import { isEncryptionChanging, isMeshEncrypted } from "../../model/network/encryption.ts";
import { contains, parseAddress, parseSubnet } from "../../model/shared/ipv4.ts";
import type { PeerItem, PortItem } from "../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../desired-state.ts";
import { getBlocksInUse, getMeshBlock, getNodeGateway, getNodeSubnet } from "../ipam/node-index.ts";
import { gatewayInterfaceGroup, getMeshMac, linkNames } from "../links/names.ts";
import { formatReplyMark, replyMarkMask, replyMarkTag, unusedMarkBitsMask } from "../mesh/reply-mark.ts";
import { buildDnatRules, defineTable, deleteTable, formatElements, replaceTable } from "./builders.ts";
import { mssClampRules } from "./mss-clamp.ts";
import { buildResolverRules } from "./resolver-rules.ts";
import { familyKeywords, joinScripts, type Script, script, token } from "./script.ts";
import { buildTunnelRules, buildTunnelTable6, type Tunnels, usesIpv6Underlay } from "./tunnel-rules.ts";

const tables = { ip: script`ip skein`, ip6: script`ip6 skein` } as const;
const group = token.number(gatewayInterfaceGroup);

/**
 * Builds the nft script that replaces the host's tables in one transaction. The tables filter VXLAN senders, publish
 * ports, route replies and handle outbound traffic. The `attached` parameter is documented in `Tunnels`.
 */
export function buildHostRules(desired: DesiredDataPlane, attached: Tunnels["attached"] = []): Script {
  return buildHostTables(desired, attached, buildTaskSets(desired));
}

/**
 * Builds the host rules that cannot be updated incrementally. These are all rules that `diffPortRules` and
 * `diffTaskSets` do not cover.
 */
export function buildNonIncrementalHostRules(desired: DesiredDataPlane, attached: Tunnels["attached"]): Script {
  const emptySets = buildTaskSets(desired).map((set) => ({ ...set, members: [] }));
  return buildHostTables({ ...desired, ports: [] }, attached, emptySets);
}

function buildHostTables(
  desired: DesiredDataPlane,
  attached: Tunnels["attached"],
  localTaskSets: readonly TaskSet[],
): Script {
  const ports = desired.ports.filter(hasBackends);
  const publishedElements = ports.map((port) => buildPublishedElement(tables.ip, port));
  const body = [
    ...buildTunnelRules({ ...desired, attached }),
    ...buildSets(desired),
    ...localTaskSets.map(({ name, type, members }) => script`set ${name} { type ${type}; ${formatElements(members)} }`),
    ...buildFilterChains(desired),
    ...(isMeshEncrypted(desired.self) || isEncryptionChanging(desired.self)
      ? buildMeshLeakPreventionRules(desired)
      : []),
    ...buildResolverRules(desired),
    ...mssClampRules,
    ...ports.flatMap((port) => buildPortChains(port, 4)),
    ...buildNatChains(desired),
  ];
  return joinScripts(
    [replaceTable(tables.ip, body), ...publishedElements, ...buildTunnelTable6({ ...desired, attached })],
    "\n",
  );
}

/**
 * Builds an incremental update of the published port rules. Such an update is much faster than replacing the tables.
 * Returns undefined if a port's address restriction is added or removed.
 */
export function diffPortRules(before: readonly PortItem[], next: readonly PortItem[]): Script | undefined {
  const remaining = new Map(before.filter(hasBackends).map((port) => [getPortChainName(port), port]));
  const lines: Script[] = [];
  for (const port of next.filter(hasBackends)) {
    const previous = remaining.get(getPortChainName(port));
    remaining.delete(getPortChainName(port));
    const chains = buildPortChains(port, 4);
    if (previous === undefined) lines.push(...defineTable(tables.ip, chains), buildPublishedElement(tables.ip, port));
    else if ((previous.on === undefined) !== (port.on === undefined)) return undefined;
    else if (buildPortChains(previous, 4).join() !== chains.join()) {
      lines.push(
        ...getChainNames(port).map((name) => script`flush chain ${tables.ip} ${name}`),
        ...defineTable(tables.ip, chains),
      );
    }
  }
  return joinScripts([...lines, ...[...remaining.values()].flatMap(buildPortRemoval)], "\n");
}

function buildPortRemoval(port: PortItem): readonly Script[] {
  return [
    script`delete element ${tables.ip} published { ${token.protocol(port.protocol)} . ${token.port(port.publishedPort)} }`,
    ...getChainNames(port).flatMap((name) => [
      script`flush chain ${tables.ip} ${name}`,
      script`delete chain ${tables.ip} ${name}`,
    ]),
  ];
}

function getChainNames(port: PortItem): readonly Script[] {
  return port.on === undefined ? [getPortChainName(port)] : [getPortChainName(port), getRestrictedChainName(port)];
}

/**
 * Builds an incremental update of the nftables sets that list tasks. Valid only if `buildNonIncrementalHostRules` returns
 * the same script for `before` and `next`.
 */
export function diffTaskSets(before: DesiredDataPlane, next: DesiredDataPlane): Script {
  const lines = (verb: Script, from: DesiredDataPlane, other: DesiredDataPlane): readonly Script[] => {
    const otherSets = new Map(buildTaskSets(other).map(({ name, members }) => [name, new Set(members)]));
    return buildTaskSets(from).flatMap(({ name, members }) => {
      const differingMembers = [...new Set(members)].filter((member) => otherSets.get(name)?.has(member) !== true);
      return differingMembers.length === 0
        ? []
        : script`${verb} element ${tables.ip} ${name} { ${joinScripts(differingMembers, ", ")} }`;
    });
  };
  return joinScripts([...lines(script`delete`, before, next), ...lines(script`add`, next, before)], "\n");
}

interface TaskSet {
  readonly name: Script;
  readonly type: Script;
  readonly members: readonly Script[];
}

function buildTaskSets(desired: DesiredDataPlane): readonly TaskSet[] {
  const type = script`ipv4_addr`;
  const pairs = desired.tasks.map(toMeshAddressToken).map((address) => script`${address} . ${address}`);
  return [
    // A hairpin packet has the same source and destination address. nft cannot compare the two addresses directly, so
    // the rule looks them up in this set, which pairs each address with itself.
    { name: script`itself`, type: script`${type} . ${type}`, members: pairs },
    { name: script`confined`, type, members: desired.tasks.filter((task) => task.confined).map(toMeshAddressToken) },
    { name: script`rejected`, type, members: getRejectedMeshAddresses(desired).map(token.address) },
    {
      name: script`secondaries`,
      type: script`${type} . inet_service`,
      members: listSecondaryTargets(desired, token.address),
    },
    ...groupTasksByNetwork(desired).map(({ name, addresses }) => ({ name, type, members: addresses })),
  ];
}

export function getRejectedMeshAddresses({ rejected = [] }: DesiredDataPlane): readonly string[] {
  return rejected.flatMap(({ address, networkId }) => (networkId === undefined ? [address] : []));
}

/** Returns the elements of the set `secondaries`: the targets of published ports that are not the primary. */
export function listSecondaryTargets(
  { secondaries = [] }: DesiredDataPlane,
  toToken: (address: string) => Script,
): readonly Script[] {
  const targets = secondaries.flatMap(({ address, port }) =>
    port === undefined ? [] : script`${toToken(address)} . ${token.port(port)}`,
  );
  return [...new Set(targets)];
}

function hasBackends(port: PortItem): boolean {
  return port.backends.length > 0;
}

/** Returns the subnets that contain the mesh addresses of all nodes' tasks. */
export function getMeshSubnets({ self, peers }: Pick<DesiredDataPlane, "self" | "peers">): readonly string[] {
  const usedMeshBlocks = new Set([self, ...peers].map(({ slice }) => getMeshBlock(slice)));
  return getBlocksInUse(self.meshPool, (block) => usedMeshBlocks.has(block));
}

/**
 * Returns whether the IPv4 address is on the routing mesh. Nodes with an index of 256 or higher have mesh addresses
 * beyond the mesh pool.
 */
export function isMeshAddress(address: string, nodes: Pick<DesiredDataPlane, "self" | "peers">): boolean {
  return getMeshSubnets(nodes).some((subnet) => contains(parseSubnet(subnet), parseAddress(address)));
}

/** The family and name of each table. */
export const hostTables = ["ip skein"] as const;

/** The nft script that removes the tables. */
export const hostTablesDeletionScript = joinScripts(Object.values(tables).flatMap(deleteTable), "\n");

function buildSets(desired: DesiredDataPlane): readonly Script[] {
  const { self, peers } = desired;
  const nodes: readonly Omit<PeerItem, "kind">[] = usesIpv6Underlay(desired) ? [] : [self, ...peers];
  const nodeSubnets = nodes.flatMap(({ slice, dataPathAddress, sourceAddresses = [] }) => {
    const subnet = token.subnet(getNodeSubnet(self.meshPool, slice));
    const addresses = new Set([dataPathAddress, ...sourceAddresses.filter(isIpv4)]);
    return [...addresses].map((address) => script`${token.address(address)} . ${subnet}`);
  });
  return [
    buildNodeMacMap(desired),
    script`map published { type inet_proto . inet_service : verdict; }`,
    // This set pairs each node's host address with its mesh subnet. It matches a request that came from another node's
    // host and is being forwarded to a task on that same node. These requests are masqueraded. Otherwise that node
    // would receive a mesh packet with its own address as the source.
    script`set own { type ipv4_addr . ipv4_addr; flags interval; ${formatElements(nodeSubnets)} }`,
  ];
}

function buildFilterChains(desired: DesiredDataPlane): readonly Script[] {
  const { self } = desired;
  const slice = token.subnet(getNodeSubnet(self.meshPool, self.slice));
  const gateway = token.address(getNodeGateway(self.meshPool, self.slice));
  const port = token.port(self.dataPathPort);
  const mesh = script`iifname "${linkNames.mesh}"`;
  return [
    // Exclude outer VXLAN packets from connection tracking. Each inner flow uses a different outer source port, so
    // tracking would need three conntrack entries per connection.
    script`chain untracked_in { type filter hook prerouting priority -300; udp dport ${port} notrack; }`,
    script`chain untracked_out { type filter hook output priority -300; udp dport ${port} notrack; }`,
    // This chain stops tasks and other nodes from reaching the host's loopback addresses. They could otherwise do so,
    // because route_localnet must be enabled to publish ports on 127.0.0.1.
    script`chain guard {`,
    script`  type filter hook prerouting priority -300;`,
    script`  iifgroup ${group} ip daddr 127.0.0.0/8 drop`,
    script`  ${mesh} ip daddr 127.0.0.0/8 drop`,
    // Drops packets with a spoofed source address, because the resolver identifies a task by its address.
    script`  iifgroup ${group} fib saddr . iif oif missing drop`,
    script`}`,
    ...buildConnectionChains(4, { slice, gateway }),
    // Tasks may reach each other over shared networks or published ports, but not directly through their mesh
    // addresses.
    script`chain apart {`,
    script`  type filter hook forward priority 0;`,
    script`  ip daddr ${formatMeshSubnets(desired)} iifname != "${linkNames.mesh}" ct state new ct status and dnat == 0 jump together`,
    script`  iifgroup ${group} ip saddr @confined ct state new goto refuse`,
    script`}`,
    // Tasks that share a network may use each other's mesh addresses, because the Docker Engine may resolve a local
    // container's name to its mesh address.
    script`chain together {`,
    ...groupTasksByNetwork(desired).map(({ name }) => script`  ip saddr @${name} ip daddr @${name} accept`),
    script`  goto refuse`,
    script`}`,
  ];
}

/**
 * Builds the chains that mark mesh connections with their ingress node and reject connections to tasks that have
 * exited, or that are in the set `rejected`. A task in the set `secondaries` loses only its balanced connections.
 */
export function buildConnectionChains(
  family: IpFamily,
  { slice, gateway }: { readonly slice: Script; readonly gateway: Script },
): readonly Script[] {
  const { ip, icmp } = familyKeywords[family];
  const mesh = script`iifname "${linkNames.mesh}"`;
  const replyMarkMatch = script`ct mark and ${replyMarkMask} == ${replyMarkTag}`;
  const demotionRule = script`${ip} daddr . tcp dport @secondaries ct status dnat ct direction original goto refuse`;
  return [
    script`chain connections {`,
    script`  type filter hook prerouting priority -150;`,
    script`  ${mesh} ct state invalid drop`,
    script`  ${mesh} ct state new ${ip} daddr != ${slice} drop`,
    script`  ${mesh} ct state new ct mark set ether saddr map @node_by_mac`,
    // Update the mark on every UDP packet, because a UDP client may switch to another ingress node while using the same
    // socket. Its packets then still match the existing conntrack entry, which would otherwise keep the mark of the old
    // ingress node.
    script`  ${mesh} meta l4proto udp ct direction original ct mark set ether saddr map @node_by_mac`,
    script`  iifgroup ${group} ct direction reply ${replyMarkMatch} meta mark set ct mark`,
    script`}`,
    // Clear the mark after it has been used to select the route. Otherwise the mark would also route the outer VXLAN
    // packet back into the mesh.
    script`chain unmark {`,
    script`  type filter hook postrouting priority 300;`,
    script`  meta mark and ${replyMarkMask} == ${replyMarkTag} oifname "${linkNames.mesh}" meta mark set meta mark and ${unusedMarkBitsMask}`,
    script`}`,
    // Another node may still send requests to a task that has exited. Reject these requests so that the client does not
    // wait for a timeout. The rejection is routed back through the ingress node.
    script`chain dead {`,
    script`  type filter hook prerouting priority -90;`,
    script`  ${ip} daddr ${slice} ${ip} daddr != ${gateway} fib daddr oif missing goto refuse`,
    script`  ${ip} daddr @rejected goto refuse`,
    script`  ${demotionRule}`,
    script`}`,
    script`chain dead_out { type filter hook output priority -90; ${ip} daddr @rejected goto refuse; ${demotionRule}; }`,
    script`chain refuse {`,
    script`  ${replyMarkMatch} meta mark set ct mark`,
    script`  meta l4proto tcp reject with tcp reset`,
    script`  reject with ${icmp} type port-unreachable`,
    script`}`,
  ];
}

/** Builds the nftables map from each peer's MAC address to its packet mark. `buildConnectionChains` uses this map. */
export function buildNodeMacMap({ peers }: DesiredDataPlane): Script {
  const marks = peers.map((peer) => script`${getMeshMac(peer.slice)} : ${formatReplyMark(peer.slice)}`);
  return script`map node_by_mac { type ether_addr : mark; ${formatElements(marks)} }`;
}

function buildMeshLeakPreventionRules(desired: DesiredDataPlane): readonly Script[] {
  const peerSubnets = desired.peers.map(({ slice }) => token.subnet(getNodeSubnet(desired.self.meshPool, slice)));
  return [
    script`set others { type ipv4_addr; flags interval; ${formatElements(peerSubnets)} }`,
    // The first rule matches all traffic to other nodes' subnets, including relay traffic, which does not use NAT. The
    // second rule matches traffic to the whole mesh pool, but only after DNAT. Other traffic to the pool must not be
    // dropped, because unrelated hosts may use addresses that are not assigned to a node.
    ...buildMeshLeakPreventionChain([
      script`ip daddr @others`,
      script`ip daddr ${formatMeshSubnets(desired)} ct direction original ct status dnat`,
    ]),
  ];
}

/**
 * Builds the chain that drops mesh requests and replies while mesh0 or its routes are missing. Otherwise these packets
 * would leave unencrypted over the default route.
 */
export function buildMeshLeakPreventionChain(requests: readonly Script[]): readonly Script[] {
  const nonMeshOutputInterfaceMatch = script`oifname != { "${linkNames.mesh}", "lo" } oifgroup != ${group}`;
  return [
    script`chain mesh_only {`,
    script`  type filter hook postrouting priority 0;`,
    ...requests.map((request) => script`  ${nonMeshOutputInterfaceMatch} ${request} drop`),
    script`  ct direction reply ct mark and ${replyMarkMask} == ${replyMarkTag} ${nonMeshOutputInterfaceMatch} drop`,
    script`}`,
  ];
}

/** Returns the mesh subnets of all nodes as an nft expression. */
function formatMeshSubnets(desired: DesiredDataPlane): Script {
  const subnets = getMeshSubnets(desired).map(token.subnet);
  return subnets.length === 1 ? token.subnet(desired.self.meshPool) : script`{ ${joinScripts(subnets, ", ")} }`;
}

/** Groups the mesh addresses of local tasks by network. Networks with only one local task are omitted. */
function groupTasksByNetwork({
  networks,
  tasks,
}: DesiredDataPlane): readonly { name: Script; addresses: readonly Script[] }[] {
  const all = [...networks.values()].map((network) => ({
    name: script`on-${token.vni(network.vni)}`,
    addresses: tasks.filter((task) => task.networks.includes(network.id)).map(toMeshAddressToken),
  }));
  return all.filter(({ addresses }) => addresses.length > 1);
}

function buildNatChains({ self, tasks }: DesiredDataPlane): readonly Script[] {
  const slice = token.subnet(getNodeSubnet(self.meshPool, self.slice));
  const gateway = token.address(getNodeGateway(self.meshPool, self.slice));
  const publishedPortRule = script`fib daddr type local meta l4proto . th dport vmap @published`;
  return [
    script`chain translate_in { type nat hook prerouting priority -100; ${publishedPortRule}; }`,
    script`chain translate_out { type nat hook output priority -100; ${publishedPortRule}; }`,
    script`chain masquerade_out {`,
    script`  type nat hook postrouting priority 100;`,
    // Apply SNAT to requests for tasks that also have routes through another network. Otherwise these tasks would reply
    // to the client over a different interface.
    ...tasks
      .filter((task) => task.hasOtherRoutes)
      .map((task) => script`  ip daddr ${toMeshAddressToken(task)} snat to ${gateway}`),
    script`  oifgroup ${group} ip saddr . ip daddr @itself masquerade`,
    script`  ip saddr 127.0.0.0/8 oifgroup ${group} masquerade`,
    // Not `masquerade`, whose connections the kernel deletes when mesh0 is replaced.
    script`  ip saddr 127.0.0.0/8 oifname "${linkNames.mesh}" snat to ${gateway}`,
    script`  oifname "${linkNames.mesh}" ct status dnat ip saddr . ip daddr @own snat to ${gateway}`,
    script`  ip saddr ${slice} oifname != "${linkNames.mesh}" oifgroup != ${group} masquerade`,
    script`}`,
  ];
}

/** Builds the map element that sends the traffic for a published port to that port's chain. */
export function buildPublishedElement(table: Script, port: PortItem): Script {
  const entry = script`${token.protocol(port.protocol)} . ${token.port(port.publishedPort)} : goto ${getPortChainName(port)}`;
  return script`add element ${table} published { ${entry} }`;
}

/** Builds the DNAT chains from a published port to its backends in the given address family. */
export function buildPortChains(port: PortItem, family: IpFamily): readonly Script[] {
  const backends = port.backends.map(({ address, port: target }) => ({ address, port: target }));
  const dnat = buildDnatRules(backends, port.isSticky, script`meta l4proto ${token.protocol(port.protocol)} `);
  if (port.on === undefined) return [script`chain ${getPortChainName(port)} { ${dnat} }`];
  // Use one rule per subnet, because nft does not allow overlapping subnets in a set. On addresses outside these
  // subnets, the port behaves as if it were not published.
  const restrictedChain = getRestrictedChainName(port);
  const { ip, subnet } = familyKeywords[family];
  const rules = port.on
    .filter((address) => getFamily(address) === family)
    .map((address) => script`${ip} daddr ${subnet(address)} goto ${restrictedChain};`);
  return [
    script`chain ${restrictedChain} { ${dnat} }`,
    script`chain ${getPortChainName(port)} { ${joinScripts(rules, " ")} }`,
  ];
}

function getPortChainName(port: PortItem): Script {
  return script`port-${token.protocol(port.protocol)}-${token.port(port.publishedPort)}`;
}

function getRestrictedChainName(port: PortItem): Script {
  return script`only-${getPortChainName(port)}`;
}

function toMeshAddressToken(task: DesiredDataPlane["tasks"][number]): Script {
  return token.address(task.gatewayAddress);
}
