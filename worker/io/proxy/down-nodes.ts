import type { DownNode } from "../../../ingress/io/frozen-node.ts";
import type { Assignments } from "../../../model/task/assignment.ts";
import { getNodeGateway } from "../../../overlay-net/ipam/node-index.ts";

/** Returns the other nodes that the leader has marked as down. */
export function listDownNodes(assignments: Assignments): readonly DownNode[] {
  const self = assignments.get("self");
  if (self?.kind !== "self") return [];
  return [...assignments.values()].flatMap((item) =>
    item.kind === "peer" && item.isDown === true && item.nodeId !== self.nodeId
      ? [{ address: item.dataPathAddress, meshPrefix: getNodeGateway(self.meshPool, item.slice).replace(/\d+$/, "") }]
      : [],
  );
}
