import type { Service, UpdateStatus } from "../../../model/service/service.ts";
import { isUpdateStep } from "../../../model/task/origin.ts";
import { isTerminal, type Task } from "../../../model/task/task.ts";

/**
 * Whether the task counts toward the parallelism, the delay and the failure ratio of the update with this status.
 *
 * An update gets a new start time when the user resumes it, scales the service or changes a label. It then inherits the
 * tasks that already have the new spec, because it would otherwise stop another replica while they are still starting.
 * Tasks that had already ended are not inherited, so that a paused update can be retried. A rollback inherits nothing,
 * because the tasks with its spec were created before the update that it undoes.
 */
export function isUpdateTask(task: Task, { specVersion }: Service, { state, startedAt }: UpdateStatus): boolean {
  if (task.specVersion !== specVersion) return false;
  if (task.meta.createdAt >= startedAt) return isUpdateStep(task);
  if (state.startsWith("rollback") || (isTerminal(task) && task.status.timestamp <= startedAt)) return false;
  return isUpdateStep(task) || task.restart !== undefined;
}
