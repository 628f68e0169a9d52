import type { LiveNode, LiveRows, LiveService } from "../../../../model/api/live.ts";
import { type Cluster, useClusterSelector } from "./live.ts";

export type NamedKind = Exclude<keyof LiveRows, "task">;

/** Finds an object by ID or by name. As in the API, an ID takes precedence, and an ambiguous name matches nothing. */
export function findObject<Kind extends NamedKind>(
  { tables }: Cluster,
  kind: Kind,
  idOrName: string,
): LiveRows[Kind] | undefined {
  const table: ReadonlyMap<string, LiveRows[Kind]> = tables[kind];
  const byId = table.get(idOrName);
  if (byId !== undefined) return byId;
  const matches = [...table.values()].filter(({ name }) => name === idOrName);
  return matches.length === 1 ? matches[0] : undefined;
}

export function useResource<Kind extends NamedKind>(kind: Kind, idOrName: string): LiveRows[Kind] | undefined {
  return useClusterSelector((cluster) => findObject(cluster, kind, idOrName));
}

export function useService(idOrName: string): LiveService | undefined {
  return useResource("service", idOrName);
}

export function useNode(idOrName: string): LiveNode | undefined {
  return useResource("node", idOrName);
}
