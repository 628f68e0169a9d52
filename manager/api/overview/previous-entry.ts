import type { Problem } from "../../../model/api/live.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";

/**
 * Reports a stale node entry whose hostname now belongs to another node. This report replaces the "node is down"
 * problem for the stale entry.
 */
export function findPreviousEntryProblems(node: Node): readonly Problem[] {
  const { id, status, spec, meta } = node;
  if (status.state !== "down") return [];
  const name = getHostname(node);
  const removal = `skein node rm ${id}`;
  return [
    {
      id: `previous-entry/${id}`,
      level: "warning",
      about: { kind: "node", id, name },
      title: `An old entry for node ${name} is still listed`,
      cause: "this entry is down, and another node has the same hostname",
      since: status.downSince ?? meta.updatedAt,
      command: spec.Role === "manager" ? `skein node demote ${id} && ${removal}` : removal,
    },
  ];
}
