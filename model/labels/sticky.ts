import type { Labels } from "../cluster/meta.ts";

/** Service label: `client-ip` sends all connections from one address to the same task for as long as that task runs. */
export const stickyLabel = "skein.sticky";

export function isSticky(labels: Labels): boolean {
  return labels[stickyLabel] === "client-ip";
}
