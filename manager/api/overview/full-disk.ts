import { hostnameOf } from "../../../model/description.ts";
import type { Problem } from "../../../model/live.ts";
import type { Node } from "../../../model/node.ts";

/** The problem of a node that says that a disk is nearly full. */
export function fullDiskOf(node: Node): readonly Problem[] {
  const folders = node.description?.fullDisks ?? [];
  if (folders.length === 0) return [];
  const name = hostnameOf(node);
  return [
    {
      id: `disk/${node.id}`,
      level: "error",
      about: { kind: "node", id: node.id, name },
      title: `The disk of ${name} is nearly full`,
      cause: `90 % of the space or of the inodes are taken under ${folders.join(" and ")}; on that node, look at what takes them`,
      since: node.meta.updatedAt,
      command: "docker system df",
    },
  ];
}
