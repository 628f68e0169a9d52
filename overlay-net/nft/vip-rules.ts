import type { NetworkId } from "../../base/id.ts";
import { getFamily, type IpFamily } from "../../base/ip/address.ts";
import type { ServiceItem, TaskAddress } from "../../model/task/assignment.ts";
import type { DesiredNetwork } from "../desired-state.ts";
import { getIpv6Services } from "../ipam/ipv6-services.ts";
import { getBothFamilies } from "../mesh/backends.ts";
import { buildDnatRules, defineTable, deleteTable, formatElements, replaceTable } from "./builders.ts";
import { familyKeywords, joinScripts, type Script, script, toAddressToken, token } from "./script.ts";

/**
 * Builds the nft rules that DNAT virtual IPs to ready tasks inside one container. The rules are in the container's
 * namespace instead of on the host. As a result, a task can reach itself through its service, and replies need no
 * special route. If `isNew` is set, the script skips deleting the old table, which avoids waiting for the kernel to
 * release old rules.
 *
 * This layout has a chain per service and works with every supported nftables version. Containers use the layout in
 * vip-table.ts where possible.
 */
export function buildVipRules(services: readonly VirtualService[], isNew = false): Script {
  const tables = getFamilies(services).map((family) => {
    const familyServices = services.filter(({ address }) => getFamily(address) === family);
    return buildTable(family, familyServices, isNew);
  });
  return joinScripts(tables, "\n");
}

/** Returns the address families that need a table for these services. */
export function getFamilies(services: readonly VirtualService[]): readonly IpFamily[] {
  return services.some(({ address }) => getFamily(address) === 6) ? [4, 6] : [4];
}

export const vipTable6 = script`ip6 skein`;
export const vipTable6DeletionScript = joinScripts(deleteTable(vipTable6), "\n");

function buildTable(family: IpFamily, services: readonly VirtualService[], isNew: boolean): Script {
  const { ip, type } = familyKeywords[family];
  const table = script`${ip} skein`;
  const servicesWithBackends = services.filter(({ backends }) => backends.length > 0);
  const servicesWithoutBackends = services.filter(({ backends }) => backends.length === 0);
  const body = [
    script`map services { type ${type} : verdict; }`,
    script`set empty { type ${type}; ${formatElements(servicesWithoutBackends.map(({ address }) => toAddressToken(address)))} }`,
    ...servicesWithBackends.map(
      (service) => script`chain ${getChainName(service)} { ${buildDnatRules(service.backends, service.isSticky)} }`,
    ),
    ...buildBaseChains(family),
  ];
  const serviceChainLines = servicesWithBackends.map((service) => {
    const entry = script`${toAddressToken(service.address)} : goto ${getChainName(service)}`;
    return script`add element ${table} services { ${entry} }`;
  });
  return joinScripts([...(isNew ? defineTable(table, body) : [replaceTable(table, body)]), ...serviceChainLines], "\n");
}

/** Builds the chains that look up packets in the map `services` and the set `empty`. */
export function buildBaseChains(family: IpFamily): readonly Script[] {
  const { ip } = familyKeywords[family];
  return [
    script`chain translate { type nat hook output priority -100; ${ip} daddr vmap @services; }`,
    // If no task is ready, connections are refused immediately instead of timing out.
    script`chain refuse {`,
    script`  type filter hook output priority 0;`,
    // The `ct` expression enables conntrack even without a virtual IP, so that connections to dnsrr tasks can be found.
    script`  ${ip} daddr @empty ct state related accept`,
    script`  ${ip} daddr @empty meta l4proto tcp reject with tcp reset`,
    script`  ${ip} daddr @empty reject`,
    script`}`,
  ];
}

export interface VirtualService {
  readonly address: string;
  readonly backends: readonly { readonly address: string }[];
  readonly isSticky?: true;
}

/**
 * The services that have a virtual IP on one of these networks. A rejected task address is listed as a service without
 * backends. The `refuse` chain runs after DNAT, so it rejects both direct and balanced traffic to that address.
 */
export function getVirtualServices(
  networks: ReadonlyMap<NetworkId, DesiredNetwork>,
  attached: readonly NetworkId[],
  rejected: readonly TaskAddress[] = [],
): readonly VirtualService[] {
  return attached.flatMap((id) => {
    const network = networks.get(id);
    const services = network?.services ?? [];
    const addresses = rejected.flatMap((target) => (target.networkId === id ? getBothFamilies(target, networks) : []));
    return [
      ...addresses.map((address) => ({ address, backends: [] })),
      ...[...services, ...(network === undefined ? [] : getIpv6Services(network))].flatMap(toVirtualService),
    ];
  });
}

function toVirtualService(service: ServiceItem): readonly VirtualService[] {
  if (service.virtualIp === undefined) return [];
  const backends = service.backends.map(({ address }) => ({ address }));
  return [{ address: service.virtualIp, backends, ...(service.isSticky && { isSticky: true }) }];
}

function getChainName({ address }: VirtualService): Script {
  return script`to-${token.id(toAddressToken(address).replaceAll(/[.:]/g, "-"))}`;
}
