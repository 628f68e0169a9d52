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
      cause: `Space or inodes have reached 90 % on the disk with ${folders.join(" and ")}. On ${name}, run:`,
      since: node.meta.updatedAt,
      command: "docker system df",
    },
  ];
}
