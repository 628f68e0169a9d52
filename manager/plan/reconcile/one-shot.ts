import type { ConfiguredService } from "../../../model/service/service.ts";
import { exitedOnItsOwn, type Task } from "../../../model/task/task.ts";

/**
 * Whether an update's task has finished the work of a one-shot service in a compose file, such as a seeder. A server may
 * have the same restart policy, and must not exit. Its previous task, unlike a seeder's, ran until the update stopped it.
 * Services of other clients keep Swarm's behavior, where every early exit pauses the update.
 */
export function isCompletedOneShot(task: Task, slotTasks: readonly Task[], service: ConfiguredService): boolean {
  const isComplete = ({ status }: Task): boolean => status.state === "complete";
  const condition = task.spec.RestartPolicy?.Condition ?? "any";
  if (!isComplete(task) || condition === "any" || service.composeFile === undefined) return false;
  const earlier = slotTasks.filter(({ specVersion }) => specVersion !== task.specVersion);
  const previous = earlier.findLast(({ status }) => status.runningAt !== undefined);
  return previous === undefined || exitedOnItsOwn(previous) || earlier.some(isComplete);
}
