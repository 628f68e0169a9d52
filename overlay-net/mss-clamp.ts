import { gatewayGroup, linkNames } from "./link-name.ts";
import { type Script, script, word } from "./script.ts";

const clamp = script`tcp option maxseg size set rt mtu`;

/**
 * A chain for the host's tables of either family. It lowers the segment size of the tasks' TCP connections to what the routes to both ends
 * carry, because the ICMP errors that would tell a sender so are often dropped.
 */
export const mssClamp: readonly Script[] = [
  script`chain clamp {`,
  script`  type filter hook forward priority -150;`,
  script`  tcp flags & syn == 0 accept`,
  ...[script`iif`, script`oif`].flatMap((side) => [
    script`  ${side}name "${linkNames.mesh}" tcp flags syn ${clamp}`,
    script`  ${side}group ${word.number(gatewayGroup)} tcp flags syn ${clamp}`,
  ]),
  script`}`,
];
