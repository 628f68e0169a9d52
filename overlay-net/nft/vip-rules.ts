import { getFamily, type IpFamily } from "../../base/ip/address.ts";
import type { NetworkId } from "../../model/shared/id.ts";
import type { ServiceItem, TaskAddress } from "../../model/task/assignment.ts";
import type { DesiredDataPlane, DesiredNetwork } from "../desired-state.ts";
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
  const formatSet = (set: RefusalSet): Script =>
    formatElements(
      services.flatMap((service) => (getRefusalSet(service) === set ? toAddressToken(service.address) : [])),
    );
  const body = [
    script`map services { type ${type} : verdict; }`,
    script`set empty { type ${type}; ${formatSet("empty")} }`,
    script`set unresponsive { type ${type}; ${formatSet("unresponsive")} }`,
    script`set secondaries { type ${type}; ${formatSet("secondaries")} }`,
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

/** Builds the chains that look up packets in the map `services` and in the refusal sets. */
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
    // Only a repeated SYN has a confirmed entry. The first SYN passes, because the overlay may work although the probes
    // on the mesh fail. A connection through a virtual IP is balanced again instead.
    script`  ${ip} daddr @unresponsive tcp flags and (syn | ack) == syn ct status and (confirmed | dnat) == confirmed reject with tcp reset`,
    // Direct connections stay open, because the members of a set need them for replication.
    script`  ${ip} daddr @secondaries meta l4proto tcp ct status dnat ct direction original reject with tcp reset`,
    script`}`,
    // A request from a fenced task takes effect even without a reply, and may renew its lease. The resets arrive on lo.
    script`chain fence { type filter hook input priority 0; ${ip} saddr @empty iifname != "lo" drop; }`,
  ];
}

export interface VirtualService {
  readonly address: string;
  readonly backends: readonly { readonly address: string }[];
  readonly isSticky?: true;
  /** Set for a task address that refuses only the connections whose SYN got no reply. */
  readonly isUnresponsive?: true;
  /** Set for a task address that refuses only the connections through a virtual IP. */
  readonly isSecondary?: true;
}

export type RefusalSet = "empty" | "unresponsive" | "secondaries";

/** Returns the nftables set that contains the service's address, or undefined if the service has backends. */
export function getRefusalSet({ backends, isUnresponsive, isSecondary }: VirtualService): RefusalSet | undefined {
  if (backends.length > 0) return undefined;
  if (isSecondary) return "secondaries";
  return isUnresponsive ? "unresponsive" : "empty";
}

/**
 * The services that have a virtual IP on one of these networks. A task address that refuses connections is listed as a
 * service without backends. The `refuse` chain runs after DNAT, so it sees both direct and balanced traffic.
 */
export function getVirtualServices(
  networks: ReadonlyMap<NetworkId, DesiredNetwork>,
  attached: readonly NetworkId[],
  {
    rejected = [],
    unresponsive = [],
    secondaries = [],
  }: Pick<DesiredDataPlane, "rejected" | "unresponsive" | "secondaries"> = {},
): readonly VirtualService[] {
  return attached.flatMap((id) => {
    const network = networks.get(id);
    const services = network?.services ?? [];
    const getAddresses = (targets: readonly TaskAddress[]): readonly string[] =>
      targets.flatMap((target) => (target.networkId === id ? getBothFamilies(target, networks) : []));
    // An address is in one set only, and the later sets take precedence.
    const refusals = new Map<string, Pick<VirtualService, "isUnresponsive" | "isSecondary">>([
      ...getAddresses(secondaries).map((address) => [address, { isSecondary: true }] as const),
      ...getAddresses(unresponsive).map((address) => [address, { isUnresponsive: true }] as const),
      ...getAddresses(rejected).map((address) => [address, {}] as const),
    ]);
    return [
      ...[...refusals].map(([address, flags]) => ({ address, backends: [], ...flags })),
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
