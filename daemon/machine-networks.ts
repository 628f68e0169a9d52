import { networkInterfaces } from "node:os";
import { bareAddress, formatSubnet, parseInterface } from "../base/ip/ipv4.ts";
import { linkNames } from "../overlay-net/link-name.ts";

/** Interfaces of container engines and of Skein. Tasks need no access to the networks behind them. */
const ofContainers = new RegExp(`^(docker|br-[0-9a-f]{12}$|veth|${linkNames.mesh}$|${linkNames.gateway("")})`);

/** The IPv4 networks that this machine itself is on, sorted, such as "10.0.5.0/24". See NodeDescription. */
export function machineNetworks(interfaces = networkInterfaces()): readonly string[] {
  const addresses = Object.entries(interfaces)
    .filter(([name]) => !ofContainers.test(name))
    .flatMap(([, found = []]) => found)
    .filter(({ family, internal }) => family === "IPv4" && !internal)
    .flatMap(({ cidr }) => cidr ?? []);
  return [...new Set(addresses.map(networkOf))].sort();
}

/** The network of an interface, at most a /16: larger networks use few of their addresses, and only those near the machine's own matter. */
function networkOf(address: string): string {
  const prefix = Math.max(parseInterface(address).prefix, 16);
  return formatSubnet(parseInterface(`${bareAddress(address)}/${prefix}`));
}
