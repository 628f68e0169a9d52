import { linkNames } from "../../links/names.ts";
import { listHostLinks } from "./links.ts";
import { overlayNamespaceSettings } from "./namespace.ts";
import { getTaskLinkIpv4Sysctls, meshSysctls, repairSysctls } from "./sysctl.ts";

/**
 * Restores the sysctls of Skein's interfaces and overlay namespaces, and returns the names of the settings that had
 * changed. The settings can change at any time, for three reasons:
 * - udev applies sysctl.d to each new interface shortly after its creation.
 * - `sysctl --system` applies sysctl.d to all interfaces.
 * - The br_netfilter module may be loaded late.
 */
export function repairHostSysctls(overlayNamespaces: readonly string[]): readonly string[] {
  const links = listHostLinks();
  const taskLinks = links.filter((name) => [linkNames.gateway(""), "sku"].some((prefix) => name.startsWith(prefix)));
  // Do not report repairs of task interfaces, because missing settings are normal on an interface that is still being
  // created.
  for (const link of taskLinks) repairSysctls(getTaskLinkIpv4Sysctls(link));
  return [
    ...(links.includes(linkNames.mesh) ? repairSysctls(meshSysctls) : []),
    ...overlayNamespaces.flatMap((namespace) => repairSysctls(overlayNamespaceSettings, namespace)),
  ].map((name) => name.replaceAll("/", "."));
}
