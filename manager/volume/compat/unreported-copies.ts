// Compatibility: stored data up to 0.1.

import type { Instant } from "../../../base/clock.ts";
import type { NodeId } from "../../../base/id.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Volume } from "../../../model/cluster/volume.ts";
import type { Node } from "../../../model/node/node.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { followsVolumes, getNextTask, inferCopies } from "../copies.ts";

/** Returns all volume copies: the stored copies plus the copies inferred by `inferUnreportedCopies`. */
export function listCopies(view: View, now: Instant): readonly Volume[] {
  const findNode = (id: NodeId) => view.node(id);
  const inferredCopies = [...view.services()].flatMap((service) =>
    inferUnreportedCopies(view, service, { now, findNode }),
  );
  return [...view.volumes(), ...new Map(inferredCopies.map((copy) => [copy.id, copy])).values()];
}

/**
 * Infers which volumes exist on nodes that do not report their volumes. This covers tasks that an older version placed
 * on those nodes. The inference uses the service's tasks and `homes` (the node on which each slot last ran). `findNode`
 * may also return a node that is being removed.
 */
export function inferUnreportedCopies(
  view: View,
  service: Service,
  { now, findNode }: { readonly now: Instant; readonly findNode: (id: NodeId) => Node | undefined },
): readonly Volume[] {
  if (!followsVolumes(service)) return [];
  const volumeNodes = new Map(Object.entries(service.homes ?? {}).map(([slot, nodeId]) => [Number(slot), nodeId]));
  const tasks = [...view.tasksOfService(service.id)].sort((left, right) => left.meta.createdAt - right.meta.createdAt);
  for (const { slot, nodeId, homeId, status } of tasks) {
    const volumeNodeId = status.runningAt === undefined ? homeId : nodeId;
    if (volumeNodeId !== undefined) volumeNodes.set(slot, volumeNodeId);
  }
  return [...volumeNodes].flatMap(([slot, nodeId]) => {
    const node = view.volumeReport(nodeId) === undefined ? findNode(nodeId) : undefined;
    return node === undefined ? [] : inferCopies(view, getNextTask(getServingService(service), slot), { node, now });
  });
}
