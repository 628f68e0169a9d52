import type { Instant } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getClosedPorts } from "../../../model/http/route-ports.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { getCurrentRevision } from "../../../model/service/revision.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ClosedPorts } from "../../../model/task/closed-ports.ts";
import { isUpdateStep } from "../../../model/task/origin.ts";
import type { Task } from "../../../model/task/task.ts";
import type { Slot } from "../index/slot.ts";
import { isOutdated } from "./outdated.ts";

/* How a rolling update treats tasks that do not accept connections on the port of a route. */

export interface UnreachableTask {
  readonly task: Task;
  readonly closed: ClosedPorts;
}

/** A port that is found closed long after a label change may have been closed by something else. */
const rollbackWindowMs = 60_000;

/** Returns the up-to-date tasks that have a closed route port. An update cannot complete while such a task exists. */
export function listUnreachableTasks(
  slots: readonly Slot[],
  service: ConfiguredService,
  view: View,
): readonly UnreachableTask[] {
  if (getServiceSettings(service.spec).routes.length === 0) return [];
  return slots
    .flatMap(({ wanted }) => wanted)
    .flatMap((task) => {
      const closed = getClosedPorts(service, task);
      return closed === undefined || isOutdated(task, service, view) ? [] : [{ task, closed }];
    });
}

/**
 * Whether the task shows that the service's last change has not taken effect, although no task needs to be replaced.
 * Either the change gave running tasks a new route port, or a user has retried an update that is stuck on this task.
 */
export function needsUpdateStatus({ task, closed }: UnreachableTask, service: ConfiguredService): boolean {
  const { updateStatus, previousSpec } = service;
  if (updateStatus !== undefined || previousSpec === undefined || closed.wasOpen === true) return false;
  if (task.status.state !== "running") return isUpdateStep(task) && closed.isOverdue === true;
  const previousPorts = getServiceSettings(previousSpec).routes.map(({ port }) => port);
  return closed.ports.some((port) => !previousPorts.includes(port));
}

/**
 * Whether the closed port was noticed long after the label change that caused it, as happens when Skein is upgraded.
 * A user does not expect such a change to be rolled back.
 */
export function isTooLateToRollBack(service: ConfiguredService, noticedAt: Instant): boolean {
  const isLabelChange = service.previousSpecVersion === service.specVersion;
  return isLabelChange && noticedAt - getCurrentRevision(service).at > rollbackWindowMs;
}
