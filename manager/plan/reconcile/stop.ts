import { never } from "../../../base/clock.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";
import { isDesiredAlive, type Task } from "../../../model/task/task.ts";
import { type ReconcileResult, setDesiredStates } from "./action.ts";

/**
 * Reconciles a service that a user has stopped or started again. A stopped service runs no tasks, but keeps its history
 * and logs. When the service is started again, its earlier tasks are removed. Otherwise the restart policy could count
 * their failed attempts and block the new tasks. Returns undefined if there is nothing to do.
 */
export function reconcileStoppedService(service: Service, tasks: readonly Task[]): ReconcileResult | undefined {
  if (getServiceSettings(service.spec).isStopped)
    return { actions: setDesiredStates(tasks.filter(mustStop), "shutdown"), wakeAt: never };
  const startedAt = service.startedAt ?? 0;
  const past = tasks.filter((task) => task.meta.createdAt < startedAt && !isDesiredAlive(task));
  const actions = setDesiredStates(past, "remove");
  return actions.length === 0 ? undefined : { actions, wakeAt: never };
}

/** Whether a stopped service must stop this task. Completed job tasks are exempt. */
function mustStop(task: Task): boolean {
  const isDone = task.jobIteration !== undefined && task.status.state === "complete";
  return isDesiredAlive(task) && !isDone;
}
