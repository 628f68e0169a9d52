import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { linkNames } from "../../links/names.ts";
import { runInNamespace } from "../kernel/ffi.ts";

/**
 * Writes sysctls, such as { "net/ipv4/ip_forward": "1" }, in a network namespace (by default, the host's). Settings
 * that the kernel lacks are skipped.
 */
export function setSysctls(settings: Readonly<Record<string, string>>, namespace?: string): void {
  // /proc/sys/net reflects the calling thread's network namespace.
  runInNamespace(namespace, () => {
    for (const [name, value] of Object.entries(settings)) {
      const path = `/proc/sys/${name}`;
      if (existsSync(path)) writeFileSync(path, value);
    }
  });
}

/** Rewrites the sysctls whose value differs, and returns their names. Missing settings are skipped. */
export function repairSysctls(settings: Readonly<Record<string, string>>, namespace?: string): readonly string[] {
  return runInNamespace(namespace, () =>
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

/** The IPv4 sysctls common to all of Skein's host interfaces. */
function getLinkSysctls(link: string): Readonly<Record<string, string>> {
  return {
    // Needed for published ports on 127.0.0.1. The nftables chain "guard" blocks all other access to loopback
    // addresses.
    [`net/ipv4/conf/${link}/route_localnet`]: "1",
    [`net/ipv4/conf/${link}/send_redirects`]: "0",
    [`net/ipv4/conf/${link}/forwarding`]: "1",
  };
}

export const meshSysctls: Readonly<Record<string, string>> = {
  // If a request arrives for a task that has exited, the kernel sends a rejection. This setting routes the rejection
  // back through the node that the client connected to.
  "net/ipv4/fwmark_reflect": "1",
  // Reverse-path filtering must be loose, because requests arrive on the mesh interface while the route to the client
  // uses another interface. The kernel uses the higher of this value and `all/rp_filter`.
  [`net/ipv4/conf/${linkNames.mesh}/rp_filter`]: "2",
  ...getLinkSysctls(linkNames.mesh),
};

/** The IPv4 sysctls for a task-facing host interface. */
export function getTaskLinkIpv4Sysctls(link: string): Readonly<Record<string, string>> {
  // A task's gateway address is on mesh0, not on this interface. The host would therefore ignore the task's ARP
  // requests if `all/arp_ignore` were 1 or 2. Setting `arp_ignore` to 3 on this interface prevents that, because the
  // kernel uses the higher of the per-interface value and the `all` value.
  return { ...getLinkSysctls(link), [`net/ipv4/conf/${link}/arp_ignore`]: "3" };
}

/** The IPv4 and IPv6 sysctls for a task-facing host interface. */
export function getTaskLinkSysctls(link: string, hasIpv6 = false): Readonly<Record<string, string>> {
  return { ...getTaskLinkIpv4Sysctls(link), ...getIpv6Sysctls(link, hasIpv6) };
}

/** Enables or disables IPv6 on a Skein interface, regardless of the host's default. Autoconfiguration is turned off. */
export function getIpv6Sysctls(link: string, isOn: boolean): Readonly<Record<string, string>> {
  const prefix = `net/ipv6/conf/${link}`;
  if (!isOn) return { [`${prefix}/disable_ipv6`]: "1" };
  const names = ["accept_ra", "accept_redirects", "accept_dad", "dad_transmits", "disable_ipv6"];
  return Object.fromEntries(names.map((name) => [`${prefix}/${name}`, "0"]));
}
