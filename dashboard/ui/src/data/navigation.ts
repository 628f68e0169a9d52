import { type AccessRole, hasRequiredRole } from "../../../../model/cluster/access.ts";
import { live, useClusterSelector } from "./live.ts";

export function getStackPath(name: string): string {
  return `/stacks/${encodeURIComponent(name)}`;
}

interface NamedObject {
  readonly id: string;
  readonly name: string;
}

/** Uses the ID for a service named "new", because that path belongs to the form that creates services. */
export function getServicePath({ id, name }: NamedObject): string {
  return `/services/${name === "new" ? id : encodeURIComponent(name)}`;
}

/** Uses the ID if several nodes have the same hostname. */
export function getNodePath({ id, name }: NamedObject): string {
  const isAmbiguous = [...live.snapshot().tables.node.values()].some((node) => node.name === name && node.id !== id);
  return `/nodes/${isAmbiguous || name === "" ? id : encodeURIComponent(name)}`;
}

export function getResourcePath(kind: "network" | "secret" | "config", { name }: NamedObject): string {
  return `/${kind}s/${encodeURIComponent(name)}`;
}

export function getVolumePath(name: string): string {
  return `/volumes/${encodeURIComponent(name)}`;
}

/** Whether the caller has this role or a higher one. */
export function useRole(role: AccessRole): boolean {
  return useClusterSelector(({ caller }) => hasRequiredRole(caller?.role ?? "view", role));
}
