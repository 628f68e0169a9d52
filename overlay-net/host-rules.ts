import { familyOf, type IpFamily, isIpv4 } from "../base/ip/address.ts";
import { contains, parseAddress, parseSubnet } from "../base/ip/ipv4.ts";
import { isMeshEncrypted } from "../model/network/encryption.ts";
import type { PeerItem, PortItem } from "../model/task/assignment.ts";
import type { Desired } from "./desired.ts";
import { anyAddress, familyWords } from "./family-words.ts";
import { legacyHop } from "./legacy-reply-path.ts";
import { gatewayGroup, linkNames, meshMac } from "./link-name.ts";
import { mssClamp } from "./mss-clamp.ts";
import { replyMark, replyMarkMask, replyMarkRest, replyMarkTag } from "./reply-mark.ts";
import { resolverRules } from "./resolver-rules.ts";
import { balance, defineTable, deleteTable, elements, replaceTable } from "./rule-text.ts";
import { joined, type Script, script, word } from "./script.ts";
import { blockOf, blocksInUse, sliceGateway, sliceSubnet } from "./slice.ts";
import { isOverIpv6, type Tunnels, tunnelRules, tunnelTable6 } from "./tunnel-rules.ts";

const tables = { ip: script`ip skein`, ip6: script`ip6 skein` } as const;
const group = word.number(gatewayGroup);

/**
 * Builds the nft script for the host's tables: allowed VXLAN senders, published ports, reply routing and outbound
 * traffic. The script replaces the tables in one transaction. See Tunnels for `attached`.
 */
export function hostRules(desired: Desired, attached: Tunnels["attached"] = []): Script {
  return hostTablesWith(desired, attached, taskSets(desired));
}

/** Builds the part of `hostRules` that `portRulesChange` and `taskSetsChange` cannot update incrementally. */
export function fixedHostRules(desired: Desired, attached: Tunnels["attached"]): Script {
  const emptySets = taskSets(desired).map((set) => ({ ...set, members: [] }));
  return hostTablesWith({ ...desired, ports: [] }, attached, emptySets);
}

function hostTablesWith(desired: Desired, attached: Tunnels["attached"], ofTasks: readonly TaskSet[]): Script {
  const ports = desired.ports.filter(isServed);
  const published = ports.map((port) => publishedElement(tables.ip, port));
  const body = [
    ...tunnelRules({ ...desired, attached }),
    ...sets(desired),
    ...ofTasks.map(({ name, type, members }) => script`set ${name} { type ${type}; ${elements(members)} }`),
    ...filterChains(desired),
    ...(isMeshEncrypted(desired.self) ? meshOnly(desired) : []),
    ...resolverRules(desired),
    ...mssClamp,
    ...ports.flatMap((port) => portChain(port, 4)),
    ...translationChains(desired),
  ];
  return joined([replaceTable(tables.ip, body), ...published, ...tunnelTable6({ ...desired, attached })], "\n");
}

/**
 * Builds an incremental update of the published port rules, which is much faster than replacing the tables. Returns
 * undefined if a port's address restriction is added or removed.
 */
export function portRulesChange(before: readonly PortItem[], next: readonly PortItem[]): Script | undefined {
  const left = new Map(before.filter(isServed).map((port) => [chainOf(port), port]));
  const lines: Script[] = [];
  for (const port of next.filter(isServed)) {
    const former = left.get(chainOf(port));
    left.delete(chainOf(port));
    const chains = portChain(port, 4);
    if (former === undefined) lines.push(...defineTable(tables.ip, chains), publishedElement(tables.ip, port));
    else if ((former.on === undefined) !== (port.on === undefined)) return undefined;
    else if (portChain(former, 4).join() !== chains.join()) {
      lines.push(
        ...chainsOf(port).map((name) => script`flush chain ${tables.ip} ${name}`),
        ...defineTable(tables.ip, chains),
      );
    }
  }
  return joined([...lines, ...[...left.values()].flatMap(portRemoval)], "\n");
}

function portRemoval(port: PortItem): readonly Script[] {
  return [
    script`delete element ${tables.ip} published { ${word.protocol(port.protocol)} . ${word.port(port.publishedPort)} }`,
    ...chainsOf(port).flatMap((name) => [
      script`flush chain ${tables.ip} ${name}`,
      script`delete chain ${tables.ip} ${name}`,
    ]),
  ];
}

function chainsOf(port: PortItem): readonly Script[] {
  return port.on === undefined ? [chainOf(port)] : [chainOf(port), onlyChainOf(port)];
}

/** Builds an incremental update of the local task sets. Both states must have the same `fixedHostRules`. */
export function taskSetsChange(before: Desired, next: Desired): Script {
  const lines = (verb: Script, from: Desired, other: Desired): readonly Script[] => {
    const others = new Map(taskSets(other).map(({ name, members }) => [name, new Set(members)]));
    return taskSets(from).flatMap(({ name, members }) => {
      const differing = [...new Set(members)].filter((member) => others.get(name)?.has(member) !== true);
      return differing.length === 0 ? [] : script`${verb} element ${tables.ip} ${name} { ${joined(differing, ", ")} }`;
    });
  };
  return joined([...lines(script`delete`, before, next), ...lines(script`add`, next, before)], "\n");
}

interface TaskSet {
  readonly name: Script;
  readonly type: Script;
  readonly members: readonly Script[];
}

function taskSets(desired: Desired): readonly TaskSet[] {
  const type = script`ipv4_addr`;
  const pairs = desired.tasks.map(addressOf).map((address) => script`${address} . ${address}`);
  return [
    // nft cannot compare two fields, so hairpin packets are matched with a set of address pairs.
    { name: script`itself`, type: script`${type} . ${type}`, members: pairs },
    { name: script`confined`, type, members: desired.tasks.filter((task) => task.confined).map(addressOf) },
    ...neighbourhoods(desired).map(({ name, addresses }) => ({ name, type, members: addresses })),
  ];
}

function isServed(port: PortItem): boolean {
  return port.backends.length > 0;
}

/** Returns the subnets that contain the mesh addresses of all nodes' tasks. */
export function meshSubnets({ self, peers }: Pick<Desired, "self" | "peers">): readonly string[] {
  const used = new Set([self, ...peers].map(({ slice }) => blockOf(slice)));
  return blocksInUse(self.meshPool, (block) => used.has(block));
}

/** Whether the IPv4 address is on the routing mesh. The mesh grows beyond its pool from node index 256 on. */
export function isMeshAddress(address: string, nodes: Pick<Desired, "self" | "peers">): boolean {
  return meshSubnets(nodes).some((subnet) => contains(parseSubnet(subnet), parseAddress(address)));
}

/** The family and name of each table. */
export const hostTables = ["ip skein"] as const;

/** The nft script that removes the tables. */
export const deleteHostTables = joined(Object.values(tables).flatMap(deleteTable), "\n");

function sets(desired: Desired): readonly Script[] {
  const { self, peers } = desired;
  const nodes: readonly Omit<PeerItem, "kind">[] = isOverIpv6(desired) ? [] : [self, ...peers];
  const own = nodes.flatMap(({ slice, dataPathAddress, sourceAddresses = [] }) => {
    const subnet = word.subnet(sliceSubnet(self.meshPool, slice));
    const addresses = new Set([dataPathAddress, ...sourceAddresses.filter(isIpv4)]);
    return [...addresses].map((address) => script`${word.address(address)} . ${subnet}`);
  });
  return [
    nodesByMac(desired),
    script`map published { type inet_proto . inet_service : verdict; }`,
    // Pairs each node's address with its mesh subnet. Within that subnet, a packet from the node's own address would
    // appear to come from the mesh.
    script`set own { type ipv4_addr . ipv4_addr; flags interval; ${elements(own)} }`,
  ];
}

function filterChains(desired: Desired): readonly Script[] {
  const { self } = desired;
  const slice = word.subnet(sliceSubnet(self.meshPool, self.slice));
  const gateway = word.address(sliceGateway(self.meshPool, self.slice));
  const port = word.port(self.dataPathPort);
  const mesh = script`iifname "${linkNames.mesh}"`;
  return [
    // Excludes outer VXLAN packets from connection tracking. Each inner flow uses a different outer source port, so
    // tracking would need three entries per connection.
    script`chain untracked_in { type filter hook prerouting priority -300; udp dport ${port} notrack; }`,
    script`chain untracked_out { type filter hook output priority -300; udp dport ${port} notrack; }`,
    // Publishing ports on 127.0.0.1 requires route_localnet. This chain stops that setting from exposing the host's
    // loopback addresses to tasks and other nodes.
    script`chain guard {`,
    script`  type filter hook prerouting priority -300;`,
    script`  iifgroup ${group} ip daddr 127.0.0.0/8 drop`,
    script`  ${mesh} ip daddr 127.0.0.0/8 drop`,
    // Drops packets with a spoofed source address, because the resolver identifies a task by its address.
    script`  iifgroup ${group} fib saddr . iif oif missing drop`,
    script`}`,
    ...connectionChains(4, { slice, gateway, meshPool: self.meshPool }),
    // Tasks may reach each other over shared networks or published ports, but not by mesh address.
    script`chain apart {`,
    script`  type filter hook forward priority 0;`,
    script`  ip daddr ${meshOf(desired)} iifname != "${linkNames.mesh}" ct state new ct status and dnat == 0 jump together`,
    script`  iifgroup ${group} ip saddr @confined ct state new goto refuse`,
    script`}`,
    // Tasks that share a network are exempt, because Docker Engine may resolve a local container's name to its mesh
    // address.
    script`chain together {`,
    ...neighbourhoods(desired).map(({ name }) => script`  ip saddr @${name} ip daddr @${name} accept`),
    script`  goto refuse`,
    script`}`,
  ];
}

/**
 * Builds the chains that mark mesh connections with their ingress node and reject connections to tasks that have
 * exited.
 */
export function connectionChains(
  family: IpFamily,
  { slice, gateway, meshPool }: { readonly slice: Script; readonly gateway: Script; readonly meshPool: string },
): readonly Script[] {
  const { ip, icmp } = familyWords[family];
  const mesh = script`iifname "${linkNames.mesh}"`;
  const marked = script`ct mark and ${replyMarkMask} == ${replyMarkTag}`;
  return [
    script`chain connections {`,
    script`  type filter hook prerouting priority -150;`,
    script`  ${mesh} ct state invalid drop`,
    script`  ${mesh} ct state new ${ip} daddr != ${slice} drop`,
    script`  ${mesh} ct state new ct mark set ether saddr map @node_by_mac`,
    // A UDP client may switch to another node while using the same socket, which is still the same conntrack entry
    // here.
    script`  ${mesh} meta l4proto udp ct direction original ct mark set ether saddr map @node_by_mac`,
    script`  iifgroup ${group} ct direction reply ${marked} meta mark set ct mark`,
    script`}`,
    // The mark has already selected the route. If left in place, it would route the outer VXLAN packet back into the
    // mesh.
    script`chain unmark {`,
    script`  type filter hook postrouting priority 300;`,
    script`  meta mark and ${replyMarkMask} == ${replyMarkTag} oifname "${linkNames.mesh}" rt ${ip} nexthop != ${anyAddress(legacyHop(meshPool, family))} meta mark set meta mark and ${replyMarkRest}`,
    script`}`,
    // Another node may still send traffic to a task that has exited. Reject it through the ingress node so that the
    // client does not have to time out.
    script`chain dead {`,
    script`  type filter hook prerouting priority -90;`,
    script`  ${ip} daddr ${slice} ${ip} daddr != ${gateway} fib daddr oif missing goto refuse`,
    script`}`,
    script`chain refuse {`,
    script`  ${marked} meta mark set ct mark`,
    script`  meta l4proto tcp reject with tcp reset`,
    script`  reject with ${icmp} type port-unreachable`,
    script`}`,
  ];
}

/** Builds the map used by `connectionChains`. */
export function nodesByMac({ peers }: Desired): Script {
  const marks = peers.map((peer) => script`${meshMac(peer.slice)} : ${replyMark(peer.slice)}`);
  return script`map node_by_mac { type ether_addr : mark; ${elements(marks)} }`;
}

function meshOnly(desired: Desired): readonly Script[] {
  const slices = desired.peers.map(({ slice }) => word.subnet(sliceSubnet(desired.self.meshPool, slice)));
  return [
    script`set others { type ipv4_addr; flags interval; ${elements(slices)} }`,
    // The relay sends to tasks without NAT. Pool addresses that are not assigned to a node may belong to other hosts.
    ...meshOnlyChain([
      script`ip daddr @others`,
      script`ip daddr ${meshOf(desired)} ct direction original ct status dnat`,
    ]),
  ];
}

/**
 * Drops mesh requests and replies that would otherwise leave unencrypted over the default route while mesh0 or its
 * routes are missing.
 */
export function meshOnlyChain(requests: readonly Script[]): readonly Script[] {
  const elsewhere = script`oifname != { "${linkNames.mesh}", "lo" } oifgroup != ${group}`;
  return [
    script`chain mesh_only {`,
    script`  type filter hook postrouting priority 0;`,
    ...requests.map((request) => script`  ${elsewhere} ${request} drop`),
    script`  ct direction reply ct mark and ${replyMarkMask} == ${replyMarkTag} ${elsewhere} drop`,
    script`}`,
  ];
}

/** Returns the mesh subnets of all nodes as an nft expression. */
function meshOf(desired: Desired): Script {
  const subnets = meshSubnets(desired).map(word.subnet);
  return subnets.length === 1 ? word.subnet(desired.self.meshPool) : script`{ ${joined(subnets, ", ")} }`;
}

/** Returns the mesh addresses of the local tasks on each network that has more than one local task. */
function neighbourhoods({ networks, tasks }: Desired): readonly { name: Script; addresses: readonly Script[] }[] {
  const all = [...networks.values()].map((network) => ({
    name: script`on-${word.vni(network.vni)}`,
    addresses: tasks.filter((task) => task.networks.includes(network.id)).map(addressOf),
  }));
  return all.filter(({ addresses }) => addresses.length > 1);
}

function translationChains({ self, tasks }: Desired): readonly Script[] {
  const slice = word.subnet(sliceSubnet(self.meshPool, self.slice));
  const gateway = word.address(sliceGateway(self.meshPool, self.slice));
  const publish = script`fib daddr type local meta l4proto . th dport vmap @published`;
  return [
    script`chain translate_in { type nat hook prerouting priority -100; ${publish}; }`,
    script`chain translate_out { type nat hook output priority -100; ${publish}; }`,
    script`chain masquerade_out {`,
    script`  type nat hook postrouting priority 100;`,
    // Without SNAT, these tasks would reply to the client over a different interface.
    ...tasks
      .filter((task) => task.hasOtherRoutes)
      .map((task) => script`  ip daddr ${addressOf(task)} snat to ${gateway}`),
    script`  oifgroup ${group} ip saddr . ip daddr @itself masquerade`,
    script`  ip saddr 127.0.0.0/8 oifgroup ${group} masquerade`,
    script`  ip saddr 127.0.0.0/8 oifname "${linkNames.mesh}" masquerade`,
    script`  oifname "${linkNames.mesh}" ct status dnat ip saddr . ip daddr @own masquerade`,
    script`  ip saddr ${slice} oifname != "${linkNames.mesh}" oifgroup != ${group} masquerade`,
    script`}`,
  ];
}

/** Builds the map element that sends a published port to its chain. */
export function publishedElement(table: Script, port: PortItem): Script {
  const way = script`${word.protocol(port.protocol)} . ${word.port(port.publishedPort)} : goto ${chainOf(port)}`;
  return script`add element ${table} published { ${way} }`;
}

/** Builds the DNAT chains from a published port to its backends in the given address family. */
export function portChain(port: PortItem, family: IpFamily): readonly Script[] {
  const backends = port.backends.map(({ address, port: target }) => ({ address, port: target }));
  const translate = script`meta l4proto ${word.protocol(port.protocol)} ${balance(backends, port.isSticky)};`;
  if (port.on === undefined) return [script`chain ${chainOf(port)} { ${translate} }`];
  // Uses one rule per subnet, because nft does not allow overlapping subnets in a set. On other addresses, the port
  // behaves as if it were not published.
  const only = onlyChainOf(port);
  const { ip, subnet } = familyWords[family];
  const rules = port.on
    .filter((address) => familyOf(address) === family)
    .map((address) => script`${ip} daddr ${subnet(address)} goto ${only};`);
  return [script`chain ${only} { ${translate} }`, script`chain ${chainOf(port)} { ${joined(rules, " ")} }`];
}

function chainOf(port: PortItem): Script {
  return script`port-${word.protocol(port.protocol)}-${word.port(port.publishedPort)}`;
}

function onlyChainOf(port: PortItem): Script {
  return script`only-${chainOf(port)}`;
}

function addressOf(task: Desired["tasks"][number]): Script {
  return word.address(task.gatewayAddress);
}
