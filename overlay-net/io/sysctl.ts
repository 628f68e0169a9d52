import { existsSync, writeFileSync } from "node:fs";
import { inside } from "./kernel/foreign.ts";

/**
 * Writes kernel settings of a network namespace, such as { "net/ipv4/ip_forward": "1" }; without a path, of the host's. Settings that this
 * kernel lacks are skipped.
 */
export function setSysctls(settings: Readonly<Record<string, string>>, namespace?: string): void {
  // The kernel shows each thread the settings of its own namespace.
  inside(namespace, () => {
    for (const [name, value] of Object.entries(settings)) {
      const path = `/proc/sys/${name}`;
      if (existsSync(path)) writeFileSync(path, value);
    }
  });
}

/** The settings of an interface that leads from the host to tasks. */
export function taskLinkSettings(link: string, hasIpv6 = false): Readonly<Record<string, string>> {
  return {
    // For published ports on 127.0.0.1; the chain "guard" closes all other loopback addresses.
    [`net/ipv4/conf/${link}/route_localnet`]: "1",
    [`net/ipv4/conf/${link}/send_redirects`]: "0",
    ...ipv6Settings(link, hasIpv6),
  };
}

/** Switches IPv6 on or off on one of Skein's interfaces, whatever the machine's default is. Nothing there is configured by neighbours. */
export function ipv6Settings(link: string, isOn: boolean): Readonly<Record<string, string>> {
  const folder = `net/ipv6/conf/${link}`;
  if (!isOn) return { [`${folder}/disable_ipv6`]: "1" };
  const names = ["accept_ra", "accept_redirects", "accept_dad", "dad_transmits", "disable_ipv6"];
  return Object.fromEntries(names.map((name) => [`${folder}/${name}`, "0"]));
}
