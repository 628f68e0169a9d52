import { isIpv6 } from "../../../base/ip/address.ts";
import { getIpamConfigs, type NetworkAddressing, type Pool, requestsIpv6 } from "../../../model/network/addressing.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import { getHostname, getHostSubnets } from "../../../model/node/description.ts";
import { invalid } from "../../../model/shared/error.ts";
import { contains, overlaps, parseSubnet, subnetSize } from "../../../model/shared/ipv4.ts";
import { contains6, parseAddress6, parseSubnet6 } from "../../../model/shared/ipv6.ts";
import { getBlocksInUse } from "../../../overlay-net/ipam/node-index.ts";
import { allocateSubnet, chooseGateway } from "../../../overlay-net/ipam/subnet.ts";
import { allocateIpv6Pool } from "../../../overlay-net/ipam/subnet6.ts";
import type { Draft } from "../../store/draft.ts";
import { getCluster, listHostNetworks } from "../check.ts";
import type { NetworkAllocations } from "./allocations.ts";

/** Allocates the subnets and gateways of a new overlay network, and adds the subnets to `used`. */
export function allocateSubnets(draft: Draft, spec: NetworkSpec, used: NetworkAllocations): NetworkAddressing {
  const [config = {}, ...extraConfigs] = getIpamConfigs(spec, 4);
  const first = allocateIpv4Pool(draft, config, used);
  const pools = [first];
  for (const other of extraConfigs) pools.push(allocateIpv4Pool(draft, other, used));
  const ipv4 = { ...first, ...(extraConfigs.length > 0 && { morePools: pools.slice(1) }) };
  if (!requestsIpv6(spec)) return ipv4;
  const ipv6 = allocateIpv6Pool({
    clusterId: getCluster(draft).id,
    config: getIpamConfigs(spec, 6)[0] ?? {},
    size: pools.reduce((sum, { subnet }) => sum + subnetSize(parseSubnet(subnet)), 0),
    taken: (getIpamConfigs(spec, 6)[0]?.Subnet ? used.active : used.all).ipv6,
  });
  rejectNodeAddressOverlap(draft, ipv6.subnet);
  used.addIpv6(ipv6.subnet);
  return { ...ipv4, ipv6 };
}

function allocateIpv4Pool(draft: Draft, config: NetworkSpec["IPAM"]["Config"][number], used: NetworkAllocations): Pool {
  const cluster = getCluster(draft);
  const hasNodes = (block: number): boolean => draft.has("node", "block", `${block}`);
  const subnet = allocateSubnet({
    pools: cluster.defaultAddressPool,
    size: cluster.subnetSize,
    taken: getBlocksInUse(cluster.meshPool, hasNodes),
    networks: (config.Subnet ? used.active : used.all).ipv4,
    avoided: listHostNetworks(draft),
    ...(config.Subnet === undefined || config.Subnet === "" ? {} : { requested: config.Subnet }),
  });
  if (subnet === config.Subnet) rejectHostNetworkOverlap(draft, subnet);
  const gateway = chooseGateway(subnet, config.Gateway);
  rejectRangeOutsideSubnet(subnet, config.IPRange ?? "");
  used.addIpv4(subnet);
  return { subnet, gateway };
}

function rejectNodeAddressOverlap(draft: Draft, subnet: string): void {
  const parsed = parseSubnet6(subnet);
  const node = [...draft.nodes()].find(({ dataPathAddress: at }) => isIpv6(at) && contains6(parsed, parseAddress6(at)));
  if (node !== undefined)
    throw invalid(`subnet ${subnet} contains the address of node ${getHostname(node)}: choose another subnet`);
}

/**
 * Rejects a user-specified subnet that overlaps a host network. Automatically chosen subnets avoid host networks
 * whenever possible.
 */
export function rejectHostNetworkOverlap(draft: Draft, subnet: string): void {
  const parsed = parseSubnet(subnet);
  const network = listHostNetworks(draft).find((network) => overlaps(parseSubnet(network), parsed));
  if (network === undefined) return;
  const node = [...draft.nodes()].find((node) => getHostSubnets(node).includes(network));
  const reason = `overlaps with the host network ${network} of node ${node && getHostname(node)}`;
  throw invalid(
    `subnet ${subnet} ${reason}: tasks would be unable to reach hosts on that network; choose another subnet`,
  );
}

/**
 * Addresses are allocated only from the IP range, so a range outside the subnet would leave the network without
 * addresses.
 */
export function rejectRangeOutsideSubnet(subnet: string, range: string): void {
  if (range === "") return;
  const [outer, part] = [parseSubnet(subnet), parseSubnet(range)];
  if (part.prefix < outer.prefix || !contains(outer, part.base))
    throw invalid(`IPRange ${range} is not inside ${subnet}`);
}
