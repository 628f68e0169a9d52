import type { NodeId } from "../../../base/id.ts";
import type { View } from "../../../model/cluster/view.ts";
import { listActiveSpecs } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { Task } from "../../../model/task/task.ts";
import { isMoveActive } from "../../../model/volume/move.ts";
import { findService } from "../../../model/volume/standby.ts";

/**
 * Returns the spec and labels of each task that a volume move or a failover may start on this node. The node pulls
 * their images in advance. `services` must include all services that are being moved.
 */
export function listIncomingTasks(
  view: View,
  nodeId: NodeId,
  services: Iterable<Service> = view.services(),
): readonly Pick<Task, "spec" | "serviceLabels">[] {
  const moving = [...services].filter(({ move }) => isMoveActive(move) && move.to === nodeId);
  const copied = [...view.standbys()].filter(({ to }) => to === nodeId).flatMap((row) => findService(view, row) ?? []);
  return [...moving, ...copied]
    .flatMap(listActiveSpecs)
    .map(({ TaskTemplate, Labels }) => ({ spec: TaskTemplate, serviceLabels: Labels }));
}
