import { type AccessRole, isAtLeast } from "../../../../model/cluster/access.ts";
import { useClusterSelector } from "./live.ts";

/** The pages in the navigation bar. */
export const navigationLinks = [
  ["/", "Overview"],
  ["/services", "Services"],
  ["/routes", "Routes"],
  ["/jobs", "Jobs"],
  ["/nodes", "Nodes"],
  ["/networks", "Networks"],
  ["/secrets", "Secrets"],
  ["/configs", "Configs"],
  ["/activity", "Activity"],
  ["/access", "Access"],
] as const;

export function getStackPath(name: string): string {
  return `/stacks/${encodeURIComponent(name)}`;
}

/** Whether the caller has this role or a higher one. */
export function useRole(role: AccessRole): boolean {
  return useClusterSelector(({ caller }) => isAtLeast(caller?.role ?? "view", role));
}
