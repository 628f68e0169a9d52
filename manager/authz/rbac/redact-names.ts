import type { Permissions } from "../../../model/cluster/access.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getPools } from "../../../model/network/addressing.ts";
import { isVisible } from "./visible-view.ts";

/**
 * Returns a reusable function that redacts the names, IDs and subnets of objects hidden from a caller with these
 * permissions.
 */
export function createNameRedactor(permissions: Permissions, all: View): (text: string) => string {
  if (permissions.stacks === undefined) return (text) => text;
  const hidden = new Set<string>();
  for (const row of all.services()) if (!isVisible(permissions, "service", row)) hidden.add(row.id).add(row.spec.Name);
  for (const row of all.secrets()) if (!isVisible(permissions, "secret", row)) hidden.add(row.id).add(row.spec.Name);
  for (const row of all.configs()) if (!isVisible(permissions, "config", row)) hidden.add(row.id).add(row.spec.Name);
  for (const row of all.tasks()) if (!isVisible(permissions, "task", row)) hidden.add(row.id);
  for (const row of all.networks()) {
    if (!isVisible(permissions, "network", row))
      for (const name of [row.id, row.spec.Name, ...getPools(row).map(({ subnet }) => subnet)]) hidden.add(name);
  }
  hidden.delete("");
  // Also matches a hidden name that is followed by a separator, as in "web.1", "web." or "10.0.0.0/24".
  const hide = (token: string): string => {
    if (hidden.has(token)) return replacement;
    const end = Math.max(token.lastIndexOf("."), token.lastIndexOf("/"), token.lastIndexOf("-"));
    return end <= 0 ? token : hide(token.slice(0, end)) + token.slice(end);
  };
  const hideSubnet = (subnet: string): string => (hidden.has(subnet) ? replacement : subnet);
  return (text) => text.replace(ipv6Subnet, hideSubnet).replace(/\w[\w./-]*/g, hide);
}

const replacement = "(of another stack)";
const ipv6Subnet = /\b[\da-f]{1,4}:[\da-f:]{1,36}\/\d{1,3}/g;
