import { Resolver } from "node:dns/promises";
import { isIpv6 } from "../../../../../base/ip/address.ts";
import { parseServerAddress, type ServerAddress } from "../../../../../model/http/server-address.ts";
import { listZoneCandidates } from "../state.ts";
import type { TxtRecord } from "./dns-provider.ts";

/**
 * Creates a resolver that queries the configured DNS server, or the host's DNS servers if none is configured. The
 * resolver ignores /etc/hosts, because the CA cannot see that file.
 */
export function createResolver(setting: string | undefined): Resolver {
  return createResolverFor(setting === undefined ? undefined : parseServerAddress(setting));
}

function createResolverFor(server: ServerAddress | undefined): Resolver {
  const resolver = new Resolver({ timeout: 2_000, tries: 2 });
  if (server !== undefined)
    resolver.setServers([`${isIpv6(server.host) ? `[${server.host}]` : server.host}:${server.port}`]);
  return resolver;
}

/** Returns the host's IPv4 and IPv6 addresses. Throws if the resolver fails. */
export async function resolveAddresses(resolver: Resolver, host: string): Promise<readonly string[]> {
  return (
    await Promise.all([
      resolver.resolve4(host).catch(ignoreMissingRecord),
      resolver.resolve6(host).catch(ignoreMissingRecord),
    ])
  ).flat();
}

/**
 * Returns a resolver for each authoritative nameserver of the DNS name. These nameservers are queried directly, because
 * a recursive resolver would cache a negative response.
 */
export async function findAuthoritativeServers(
  resolver: Resolver,
  name: string,
  port = 53,
): Promise<readonly Resolver[]> {
  for (const zone of listZoneCandidates(name).slice(1)) {
    const servers = await resolver.resolveNs(zone).catch(ignoreMissingRecord);
    const addresses = await Promise.all(servers.map((server) => resolveAddresses(resolver, server)));
    if (servers.length > 0)
      return addresses.flatMap(([host]) => (host === undefined ? [] : [createResolverFor({ host, port })]));
  }
  return [];
}

/** Whether every server responds with the record. */
export async function isPublished(servers: readonly Resolver[], { name, value }: TxtRecord): Promise<boolean> {
  const responses = await Promise.all(servers.map((server) => server.resolveTxt(name).catch(() => [])));
  return servers.length > 0 && responses.every((records) => records.some((parts) => parts.join("") === value));
}

export function ignoreMissingRecord(error: NodeJS.ErrnoException): readonly string[] {
  if (error.code === "ENOTFOUND" || error.code === "ENODATA") return [];
  throw error;
}
