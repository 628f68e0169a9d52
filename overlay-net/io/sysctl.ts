import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { linkNames } from "../link-name.ts";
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

/** Writes the settings that have another value, and returns their names. Settings that do not exist (any more) are skipped. */
export function repairSysctls(settings: Readonly<Record<string, string>>, namespace?: string): readonly string[] {
  return inside(namespace, () =>
    Object.entries(settings).flatMap(([name, value]) => {
      try {
        if (readFileSync(`/proc/sys/${name}`, "utf8").trim() === value) return [];
        writeFileSync(`/proc/sys/${name}`, value);
        return [name];
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
        throw error;
      }
    }),
  );
}

/** The IPv4 settings of all of Skein's interfaces on the host. */
function linkSettings(link: string): Readonly<Record<string, string>> {
  return {
    // For published ports on 127.0.0.1; the chain "guard" closes all other loopback addresses.
    [`net/ipv4/conf/${link}/route_localnet`]: "1",
    [`net/ipv4/conf/${link}/send_redirects`]: "0",
    [`net/ipv4/conf/${link}/forwarding`]: "1",
  };
}

export const meshSettings: Readonly<Record<string, string>> = {
  // Sends a refusal for a task that has ended back through the node that the client connected to.
  "net/ipv4/fwmark_reflect": "1",
  // Requests arrive from addresses that are routed elsewhere, so the filter must be loose. The higher of this value and that of `all` applies.
  [`net/ipv4/conf/${linkNames.mesh}/rp_filter`]: "2",
  ...linkSettings(linkNames.mesh),
};

/** The IPv4 settings of an interface that leads from the host to tasks. */
export function taskLinkSettings4(link: string): Readonly<Record<string, string>> {
  // A task's gateway address is on mesh0, so 1 or 2 in `all` would leave its ARP requests without a reply. The higher value applies.
  return { ...linkSettings(link), [`net/ipv4/conf/${link}/arp_ignore`]: "3" };
}

/** The settings of an interface that leads from the host to tasks. */
export function taskLinkSettings(link: string, hasIpv6 = false): Readonly<Record<string, string>> {
  return { ...taskLinkSettings4(link), ...ipv6Settings(link, hasIpv6) };
}

/** Switches IPv6 on or off on one of Skein's interfaces, whatever the machine's default is. Nothing there is configured by neighbours. */
export function ipv6Settings(link: string, isOn: boolean): Readonly<Record<string, string>> {
  const folder = `net/ipv6/conf/${link}`;
  if (!isOn) return { [`${folder}/disable_ipv6`]: "1" };
  const names = ["accept_ra", "accept_redirects", "accept_dad", "dad_transmits", "disable_ipv6"];
  return Object.fromEntries(names.map((name) => [`${folder}/${name}`, "0"]));
}
