import type { Desired } from "./desired.ts";
import { gatewayGroup } from "./link-name.ts";
import { type Script, script, word } from "./script.ts";
import { sliceGateway } from "./slice.ts";

/*
 * Tasks send DNS queries to port 53 of their node's mesh address. The resolver listens on another port there, because Linux lets no socket
 * bind port 53 of one address while a DNS server such as dnsmasq has it on all addresses, and the other way round.
 *
 * The port is rewritten statelessly next to the socket, not by DNAT. Connection tracking and the host's firewall therefore see port 53, and
 * firewall rules that allow DNS from tasks keep working.
 */

/** The resolver takes the first free port. They are above the kernel's ephemeral ports, and fixed so that a restart changes no rule. */
export const resolverPorts = [61_053, 61_153, 61_253, 61_353, 61_453] as const;

/** The chains of the host's table that redirect tasks' DNS queries to the resolver. */
export function resolverRules({ self, resolverPort = resolverPorts[0] }: Desired): readonly Script[] {
  const gateway = word.address(sliceGateway(self.meshPool, self.slice));
  const [group, port] = [word.number(gatewayGroup), word.port(resolverPort)];
  const protocols = [script`udp`, script`tcp`];
  const toResolver = script`iifgroup ${group} ip daddr ${gateway}`;
  return [
    // The first NAT decision is final, so this one keeps the queries from a container that publishes port 53 on all addresses.
    script`chain dns_keep {`,
    script`  type nat hook prerouting priority -110;`,
    script`  ${toResolver} meta l4proto { tcp, udp } th dport 53 dnat to ${gateway}:53`,
    script`}`,
    script`chain dns_in {`,
    script`  type filter hook input priority 1000000;`,
    // Only tasks of this node may use its resolver.
    script`  ip daddr ${gateway} meta l4proto { tcp, udp } th dport ${port} drop`,
    ...protocols.map((protocol) => script`  ${toResolver} ${protocol} dport 53 ${protocol} dport set ${port}`),
    script`}`,
    script`chain dns_out {`,
    script`  type filter hook output priority -1000000;`,
    ...protocols.map((protocol) => script`  ip saddr ${gateway} ${protocol} sport ${port} ${protocol} sport set 53`),
    script`}`,
    // While the resolver restarts, queries get no "port unreachable": clients repeat a lost query, but give up after a refused one.
    script`chain patient {`,
    script`  type filter hook output priority 0;`,
    script`  oifgroup ${group} ip saddr ${gateway} icmp type destination-unreachable icmp code port-unreachable drop`,
    script`}`,
  ];
}
