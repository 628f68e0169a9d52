import type { NodeId } from "../../../base/id.ts";
import type { View } from "../../../model/cluster/view.ts";
import { listActiveSpecs } from "../../../model/release/hold.ts";
import type { Task } from "../../../model/task/task.ts";
import { isMoveActive } from "../../../model/volume/switch.ts";

/**
 * Returns the spec and labels of each task that a volume move or a failover may start on this node. The node pulls
 * their images in advance.
 */
export function listIncomingTasks(view: View, nodeId: NodeId): readonly Pick<Task, "spec" | "serviceLabels">[] {
  return [...view.switches().filter(isMoveActive), ...view.standbys()]
    .filter(({ to }) => to === nodeId)
    .flatMap(({ serviceId }) => view.service(serviceId) ?? [])
    .filter(({ removedAt }) => removedAt === undefined)
    .flatMap(listActiveSpecs)
    .map(({ TaskTemplate, Labels }) => ({ spec: TaskTemplate, serviceLabels: Labels }));
}
