import { gatewayInterfaceGroup, linkNames } from "../links/names.ts";
import { type Script, script, token } from "./script.ts";

const clampStatement = script`tcp option maxseg size set rt mtu`;

/**
 * An MSS clamping chain for the host's IPv4 and IPv6 tables. It limits the segment size of the tasks' TCP connections
 * to the route MTU, in both directions. Path MTU discovery is not enough, because it relies on ICMP errors that are
 * often dropped.
 */
export const mssClampRules: readonly Script[] = [
  script`chain clamp {`,
  script`  type filter hook forward priority -150;`,
  script`  tcp flags & syn == 0 accept`,
  ...[script`iif`, script`oif`].flatMap((side) => [
    script`  ${side}name "${linkNames.mesh}" tcp flags syn ${clampStatement}`,
    script`  ${side}group ${token.number(gatewayInterfaceGroup)} tcp flags syn ${clampStatement}`,
  ]),
  script`}`,
];
