import { linkNames } from "../../links/names.ts";
import { listHostLinks } from "./links.ts";
import { overlayNamespaceSettings } from "./namespace.ts";
import { getTaskLinkSysctls4, meshSysctls, repairSysctls } from "./sysctl.ts";

/**
 * Restores the sysctls of Skein's interfaces and overlay namespaces, and returns the names of the changed settings.
 * udev applies sysctl.d to each new interface shortly after its creation, `sysctl --system` applies it to all
 * interfaces, and br_netfilter may be loaded at any time.
 */
export function repairHostSysctls(overlayNamespaces: readonly string[]): readonly string[] {
  const links = listHostLinks();
  const taskLinks = links.filter((name) => [linkNames.gateway(""), "sku"].some((prefix) => name.startsWith(prefix)));
  // Not reported, because a link that is being created has no settings yet.
  for (const link of taskLinks) repairSysctls(getTaskLinkSysctls4(link));
  return [
    ...(links.includes(linkNames.mesh) ? repairSysctls(meshSysctls) : []),
    ...overlayNamespaces.flatMap((namespace) => repairSysctls(overlayNamespaceSettings, namespace)),
  ].map((name) => name.replaceAll("/", "."));
}
