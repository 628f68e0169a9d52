import type { View } from "../../../model/cluster/view.ts";
import { listActiveSpecs } from "../../../model/release/hold.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { findPendingPlan } from "../../../model/stack/stack.ts";
import type { Task } from "../../../model/task/task.ts";
import { isMoveActive } from "../../../model/volume/switch.ts";

/**
 * Returns the spec and labels of each task that a volume move or a failover may start on this node. The node pulls
 * their images in advance.
 */
export function listIncomingTasks(view: View, nodeId: NodeId): readonly Pick<Task, "spec" | "serviceLabels">[] {
  const specs = [...view.switches().filter(isMoveActive), ...view.standbys()]
    .filter(({ to }) => to === nodeId)
    .flatMap(({ serviceId }) => view.service(serviceId) ?? [])
    .filter(({ removedAt }) => removedAt === undefined)
    .flatMap(listActiveSpecs);
  // The node of a Compose project pulls the images before the services exist.
  const planned = [...view.stacks()]
    .filter(({ takeover }) => takeover?.nodeId === nodeId && takeover.phase === "preparing")
    .flatMap(({ id }) => findPendingPlan(view, id)?.services ?? [])
    .flatMap(({ specId }) => view.stackSpec(specId)?.spec ?? []);
  return [...specs, ...planned].map(({ TaskTemplate, Labels }) => ({ spec: TaskTemplate, serviceLabels: Labels }));
}
