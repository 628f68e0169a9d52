import type { DesiredDataPlane } from "../desired-state.ts";
import { getNodeGateway } from "../ipam/node-index.ts";
import { gatewayInterfaceGroup } from "../links/names.ts";
import { joinScripts, type Script, script, token } from "./script.ts";

/*
 * Tasks send DNS queries to port 53 of their node's mesh address, but the resolver listens on a different port. On
 * Linux, a socket on port 53 would conflict with a DNS server such as dnsmasq that binds port 53 on all addresses.
 *
 * Instead of using DNAT, the rules rewrite the port statelessly just before the packet reaches the socket. Connection
 * tracking and the host's firewall therefore see port 53, and firewall rules that allow DNS from tasks keep working.
 */

/**
 * The resolver listens on the first free port in this list. The ports are above the kernel's ephemeral range. The list
 * is fixed, so that a restart does not change any nftables rules.
 */
export const resolverPorts = [61_053, 61_153, 61_253, 61_353, 61_453] as const;

/** The chains of the host's table that redirect tasks' DNS queries to the resolver. */
export function buildResolverRules({ self, resolverPort = resolverPorts[0] }: DesiredDataPlane): readonly Script[] {
  const gateway = token.address(getNodeGateway(self.meshPool, self.slice));
  const [group, port] = [token.number(gatewayInterfaceGroup), token.port(resolverPort)];
  const protocols = [script`udp`, script`tcp`];
  const resolverTrafficMatch = script`iifgroup ${group} ip daddr ${gateway}`;
  return [
    // This no-op DNAT rule prevents a container that publishes port 53 on all addresses from capturing the DNS queries.
    // It works because only the first NAT rule that matches a connection takes effect.
    script`chain dns_keep {`,
    script`  type nat hook prerouting priority -110;`,
    script`  ${resolverTrafficMatch} meta l4proto { tcp, udp } th dport 53 dnat to ${gateway}:53`,
    script`}`,
    script`chain dns_in {`,
    script`  type filter hook input priority 1000000;`,
    // Only tasks of this node may use its resolver.
    script`  ip daddr ${gateway} meta l4proto { tcp, udp } th dport ${port} drop`,
    ...protocols.map(
      (protocol) => script`  ${resolverTrafficMatch} ${protocol} dport 53 ${protocol} dport set ${port}`,
    ),
    script`}`,
    script`chain dns_out {`,
    script`  type filter hook output priority -1000000;`,
    ...protocols.map((protocol) => script`  ip saddr ${gateway} ${protocol} sport ${port} ${protocol} sport set 53`),
    script`}`,
    // Suppresses "port unreachable" errors while the resolver restarts, because clients retry a lost query but not a
    // refused one.
    script`chain patient {`,
    script`  type filter hook output priority 0;`,
    script`  oifgroup ${group} ip saddr ${gateway} icmp type destination-unreachable icmp code port-unreachable drop`,
    script`}`,
  ];
}

/**
 * The ports for the fallback resolver. Several ports are needed because two fallback resolvers run at once if a rollback
 * quickly follows an upgrade.
 */
export const fallbackPorts = [61_553, 61_653, 61_753, 61_853] as const;
/** The port of the fallback resolver that starts when skeind exits or hangs. */
export const watchdogPort = 61_953;

export function getFallbackTable(port: number): Script {
  return script`ip skein-standby-${token.port(port)}`;
}

/**
 * The chains that redirect the UDP queries of `clients` to the fallback resolver. They run just before `dns_in`. TCP is
 * not redirected, because changing the port would break open connections.
 */
export function buildFallbackRules(address: string, listenPort: number, clients: readonly string[]): readonly Script[] {
  const [gateway, port] = [token.address(address), token.port(listenPort)];
  const sources = joinScripts([...new Set(clients)].map(token.address), ", ");
  const resolverTrafficMatch = script`iifgroup ${token.number(gatewayInterfaceGroup)} ip saddr { ${sources} } ip daddr ${gateway}`;
  return [
    script`chain deny_direct_access {`,
    script`  type filter hook input priority 999998;`,
    script`  ip daddr ${gateway} meta l4proto { tcp, udp } th dport ${port} drop`,
    script`}`,
    script`chain redirect_queries {`,
    script`  type filter hook input priority 999999;`,
    script`  ${resolverTrafficMatch} udp dport 53 udp dport set ${port}`,
    script`}`,
    script`chain restore_port {`,
    script`  type filter hook output priority -1000000;`,
    script`  ip saddr ${gateway} udp sport ${port} udp sport set 53`,
    script`}`,
  ];
}
