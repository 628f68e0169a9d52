import { never } from "../../../base/clock.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";
import { isDesiredAlive, type Task } from "../../../model/task/task.ts";
import { type Verdict, wantAll } from "./action.ts";

/**
 * While a service is stopped it has no tasks, but keeps its history and logs. After it was started again, its tasks
 * from before are removed: neither their failed attempts nor a policy that says not to restart them may hold up the
 * start. Undefined if there is nothing to do.
 */
export function reconcileHalt(service: Service, tasks: readonly Task[]): Verdict | undefined {
  if (getServiceSettings(service.spec).isStopped)
    return { actions: wantAll(tasks.filter(isToStop), "shutdown"), wakeAt: never };
  const startedAt = service.startedAt ?? 0;
  const past = tasks.filter((task) => task.meta.createdAt < startedAt && !isDesiredAlive(task));
  const actions = wantAll(past, "remove");
  return actions.length === 0 ? undefined : { actions, wakeAt: never };
}

/**
 * Whether a stopped service has to stop this task: all wanted ones, except those with which a job has finished its
 * work.
 */
function isToStop(task: Task): boolean {
  const isDone = task.jobIteration !== undefined && task.status.state === "complete";
  return isDesiredAlive(task) && !isDone;
}
