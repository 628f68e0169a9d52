import type { ConfiguredService } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { exitedOnItsOwn, type Task } from "../../../model/task/task.ts";

/**
 * Whether an update's task has finished the work of a one-shot service in a compose file, such as a seeder. A server may
 * have the same restart policy, and must not exit. Its previous task, unlike a seeder's, ran until the update stopped it.
 * Services of other clients keep Swarm's behavior, where every early exit pauses the update.
 */
export function isCompletedOneShot(task: Task, slotTasks: readonly Task[], service: ConfiguredService): boolean {
  return task.status.state === "complete" && service.composeFile !== undefined && isMeantToExit(task, slotTasks);
}

/**
 * Whether the task is one run of a service whose tasks exit on purpose. A rollback would repeat the previous run, and
 * has no server to restore. swarm-cronjob forces an update for each run, possibly while the previous run is active.
 */
export function isOneShotRun(task: Task, slotTasks: readonly Task[], service: ConfiguredService): boolean {
  const { spec, previousSpec = spec } = service;
  const isRerun = isSame({ ...previousSpec.TaskTemplate, ForceUpdate: 0 }, { ...spec.TaskTemplate, ForceUpdate: 0 });
  return exitedOnItsOwn(task) && ((isRerun && mayStayDown(task)) || isMeantToExit(task, slotTasks));
}

function isMeantToExit(task: Task, slotTasks: readonly Task[]): boolean {
  if (!mayStayDown(task)) return false;
  const earlier = slotTasks.filter(({ specVersion }) => specVersion !== task.specVersion);
  const previous = earlier.findLast(({ status }) => status.runningAt !== undefined);
  return (
    previous === undefined || exitedOnItsOwn(previous) || earlier.some(({ status }) => status.state === "complete")
  );
}

function mayStayDown({ spec }: Task): boolean {
  return (spec.RestartPolicy?.Condition ?? "any") !== "any";
}
