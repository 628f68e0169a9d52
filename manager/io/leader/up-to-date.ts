import type { View } from "../../../model/cluster/view.ts";
import type { Task } from "../../../model/task/task.ts";
import { isOutdated } from "../../plan/reconcile/outdated.ts";

/** Whether the task matches its service's current spec. */
export function isUpToDate(view: View, task: Task): boolean {
  const service = view.service(task.serviceId);
  return service !== undefined && !isOutdated(task, service, view);
}
