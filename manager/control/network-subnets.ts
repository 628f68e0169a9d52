import { invalid } from "../../base/error.ts";
import { isIpv6 } from "../../base/ip/address.ts";
import { contains, overlaps, parseSubnet, sizeOf } from "../../base/ip/ipv4.ts";
import { contains6, parseAddress6, parseSubnet6 } from "../../base/ip/ipv6.ts";
import {
  type Addressing,
  getIpamConfigs,
  hasMultipleSubnets,
  type Pool,
  requestsIpv6,
} from "../../model/network/addressing.ts";
import type { Network, NetworkSpec } from "../../model/network/network.ts";
import { getHostname, getHostSubnets } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { blocksInUse } from "../../overlay-net/slice.ts";
import { allocateSubnet, gatewayOf } from "../../overlay-net/subnet.ts";
import { allocateIpv6Pool } from "../../overlay-net/subnet6.ts";
import type { Draft } from "../store/draft.ts";
import { activeNetworks, clusterOf, machineNetworksOf, precondition, subnetsOfNetworks } from "./check.ts";

/** Allocates the subnets and gateways of a new overlay network. */
export function allocateSubnets(draft: Draft, spec: NetworkSpec): Addressing {
  const [config = {}, ...others] = getIpamConfigs(spec, 4);
  if (others.length > 0 || requestsIpv6(spec))
    for (const node of draft.nodes()) if (node.manager || node.spec.Role === "manager") refuseFormerManager(node);
  const first = ipv4Pool(draft, config, []);
  const pools = [first];
  for (const other of others) pools.push(ipv4Pool(draft, other, pools));
  const ipv4 = { ...first, ...(others.length > 0 && { morePools: pools.slice(1) }) };
  if (!requestsIpv6(spec)) return ipv4;
  const ipv6 = allocateIpv6Pool({
    clusterId: clusterOf(draft).id,
    config: getIpamConfigs(spec, 6)[0] ?? {},
    size: pools.reduce((sum, { subnet }) => sum + sizeOf(parseSubnet(subnet)), 0),
    taken: competingNetworks(draft, getIpamConfigs(spec, 6)[0]?.Subnet).flatMap(
      (network) => network.ipv6?.subnet ?? [],
    ),
  });
  refuseNodeAddress(draft, ipv6.subnet);
  return { ...ipv4, ipv6 };
}

/** Throws PRECONDITION if the node is too old to be a manager of a cluster with multi-subnet networks. */
export function requireSeveralSubnets(draft: Draft, node: Pick<Node, "description">): void {
  if ([...draft.networks()].some(hasMultipleSubnets)) refuseFormerManager(node);
}

/** An older leader would send only the first subnet to nodes. A node without a description is assumed to be capable. */
function refuseFormerManager({ description }: Pick<Node, "description">): void {
  if (description === undefined || description.hasIpv6 !== undefined) return;
  throw precondition(
    `networks with IPv6 or several subnets need this version of Skein on every manager: upgrade node ${description.hostname}`,
  );
}

function ipv4Pool(draft: Draft, config: NetworkSpec["IPAM"]["Config"][number], before: readonly Pool[]): Pool {
  const cluster = clusterOf(draft);
  const hasNodes = (block: number): boolean => draft.has("node", "block", `${block}`);
  const subnet = allocateSubnet({
    pools: cluster.defaultAddressPool,
    size: cluster.subnetSize,
    taken: [
      ...blocksInUse(cluster.meshPool, hasNodes),
      ...subnetsOfNetworks(competingNetworks(draft, config.Subnet)),
      ...before.map((pool) => pool.subnet),
    ],
    avoided: machineNetworksOf(draft),
    ...(config.Subnet === undefined || config.Subnet === "" ? {} : { requested: config.Subnet }),
  });
  if (subnet === config.Subnet) refuseMachineNetwork(draft, subnet);
  const gateway = gatewayOf(subnet, config.Gateway);
  refuseForeignRange(subnet, config.IPRange ?? "");
  return { subnet, gateway };
}

/** An automatically chosen subnet also avoids removed networks, so that tasks need not wait. */
function competingNetworks(draft: Draft, requestedSubnet = ""): readonly Network[] {
  return requestedSubnet === "" ? [...draft.networks()] : activeNetworks(draft);
}

function refuseNodeAddress(draft: Draft, subnet: string): void {
  const own = parseSubnet6(subnet);
  const node = [...draft.nodes()].find(({ dataPathAddress: at }) => isIpv6(at) && contains6(own, parseAddress6(at)));
  if (node !== undefined)
    throw invalid(`subnet ${subnet} contains the address of node ${getHostname(node)}: choose another subnet`);
}

/**
 * Rejects a user-specified subnet that overlaps a host network. Automatically chosen subnets avoid host networks
 * whenever possible.
 */
export function refuseMachineNetwork(draft: Draft, subnet: string): void {
  const own = parseSubnet(subnet);
  const network = machineNetworksOf(draft).find((one) => overlaps(parseSubnet(one), own));
  if (network === undefined) return;
  const node = [...draft.nodes()].find((one) => getHostSubnets(one).includes(network));
  const reason = `overlaps with the host network ${network} of node ${node && getHostname(node)}`;
  throw invalid(`subnet ${subnet} ${reason}: tasks could not reach hosts on that network; choose another subnet`);
}

/**
 * Addresses are allocated only from the IP range, so a range outside the subnet would leave the network without
 * addresses.
 */
export function refuseForeignRange(subnet: string, range: string): void {
  if (range === "") return;
  const [whole, part] = [parseSubnet(subnet), parseSubnet(range)];
  if (part.prefix < whole.prefix || !contains(whole, part.base))
    throw invalid(`IPRange ${range} is not inside ${subnet}`);
}
