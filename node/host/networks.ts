import type { NetworkInterfaceInfo } from "node:os";
import { formatSubnet, parseInterface, stripPrefixLength } from "../../model/shared/ipv4.ts";
import { linkNames } from "../../overlay-net/links/names.ts";

/**
 * Interfaces created by container engines and by Skein. Their subnets are not reported, because tasks do not need to
 * reach them.
 */
const containerInterfaces = new RegExp(`^(docker|br-[0-9a-f]{12}$|veth|${linkNames.mesh}$|${linkNames.gateway("")})`);

/** Returns the sorted IPv4 networks that this host is attached to, such as "10.0.5.0/24". See NodeDescription. */
export function listHostNetworks(
  interfaces: NodeJS.Dict<readonly Pick<NetworkInterfaceInfo, "family" | "internal" | "cidr">[]>,
): readonly string[] {
  const addresses = Object.entries(interfaces)
    .filter(([name]) => !containerInterfaces.test(name))
    .flatMap(([, found = []]) => found)
    .filter(({ family, internal }) => family === "IPv4" && !internal)
    .flatMap(({ cidr }) => cidr ?? []);
  return [...new Set(addresses.map(toHostSubnet))].sort();
}

/**
 * Returns an interface's subnet. A subnet larger than /16 is narrowed to /16, because large subnets are sparsely used
 * and only the addresses near the host's own address matter.
 */
function toHostSubnet(address: string): string {
  const prefix = Math.max(parseInterface(address).prefix, 16);
  return formatSubnet(parseInterface(`${stripPrefixLength(address)}/${prefix}`));
}
