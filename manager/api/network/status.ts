import type { View } from "../../../model/cluster/view.ts";
import { getIpamConfigs, getIpv4Pools } from "../../../model/network/addressing.ts";
import type { Network } from "../../../model/network/network.ts";
import { isTerminal } from "../../../model/task/task.ts";

interface SubnetStatus {
  readonly IPsInUse: number;
  readonly DynamicIPsAvailable: number;
}

interface NetworkStatus {
  readonly IPAM: { readonly Subnets: Readonly<Record<string, SubnetStatus>> };
}

/**
 * Returns the `Status` field that networks have from API 1.52 on. As in Docker, reserved addresses are reported as in
 * use.
 */
export function getNetworkStatus(view: View, network: Network): NetworkStatus {
  const allocatedAddresses = [
    ...[...view.services()].flatMap(({ endpoint }) => endpoint.virtualIps),
    ...[...view.tasks()].filter((task) => !isTerminal(task)).flatMap(({ attachments }) => attachments),
  ].filter(({ networkId, address }) => networkId === network.id && address !== "");
  const configs = getIpamConfigs(network.spec, 4);
  const subnets = getIpv4Pools(network).map(({ subnet, gateway }, index): [string, SubnetStatus] => {
    const { IPRange, AuxiliaryAddresses = {} } = configs[index] ?? {};
    const [subnetRange, dynamic] = [getRange(subnet), getRange(IPRange || subnet)];
    const addresses = [
      gateway,
      ...Object.values(AuxiliaryAddresses),
      ...allocatedAddresses.map(({ address }) => address),
    ];
    const usedAddresses = [...new Set([subnetRange.first, subnetRange.last, ...addresses.map(ipv4ToNumber)])];
    const countUsedInRange = ({ first, last }: Range): number =>
      usedAddresses.filter((entry) => first <= entry && entry <= last).length;
    return [
      subnet,
      {
        IPsInUse: countUsedInRange(subnetRange),
        DynamicIPsAvailable: dynamic.last - dynamic.first + 1 - countUsedInRange(dynamic),
      },
    ];
  });
  if (network.ipv6 !== undefined) {
    // Each IPv6 address is derived from an IPv4 address, so the number of free IPv6 addresses is limited by the free
    // IPv4 addresses. Two IPv6 addresses are reserved: the anycast address and the gateway.
    const DynamicIPsAvailable = subnets.reduce((sum, [, status]) => sum + status.DynamicIPsAvailable, 0);
    const IPsInUse = new Set(allocatedAddresses.map(({ address }) => address)).size + 2;
    subnets.push([network.ipv6.subnet, { IPsInUse, DynamicIPsAvailable }]);
  }
  return { IPAM: { Subnets: Object.fromEntries(subnets) } };
}

interface Range {
  readonly first: number;
  readonly last: number;
}

function getRange(cidr: string): Range {
  const size = 2 ** (32 - Number(cidr.split("/")[1] ?? 32));
  const first = Math.floor(ipv4ToNumber(cidr) / size) * size;
  return { first, last: first + size - 1 };
}

/** Converts an IPv4 address to a number, ignoring any prefix length. */
function ipv4ToNumber(address: string): number {
  return address.split(/[./]/, 4).reduce((number, octet) => number * 256 + Number(octet), 0);
}
