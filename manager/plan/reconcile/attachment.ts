import { never } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { isAssigned, isLive } from "../../../model/task/task.ts";
import type { ReconcileResult } from "./action.ts";

/**
 * Reconciles a service that represents a standalone container. Returns undefined for any other service. The service's
 * only task stays on the container's node. The service is removed when the node reports that the container is gone, or
 * when the node leaves the swarm.
 */
export function reconcileAttachment(
  { id, attachedTo, spec }: ConfiguredService,
  view: View,
): ReconcileResult | undefined {
  if (attachedTo === undefined) return undefined;
  const tasks = [...view.tasksOfService(id)];
  const task = tasks.find(isLive);
  if (task !== undefined) {
    const isOutdated = isAssigned(task) && !isSame(task.spec.Networks ?? [], spec.TaskTemplate.Networks ?? []);
    return { actions: isOutdated ? [{ kind: "connect", task }] : [], wakeAt: never };
  }
  if (tasks.length > 0 || view.node(attachedTo) === undefined) return { actions: [{ kind: "end" }], wakeAt: never };
  return {
    actions: [{ kind: "start", slot: 1, nodeId: attachedTo, origin: "slot", desired: "running" }],
    wakeAt: never,
  };
}
