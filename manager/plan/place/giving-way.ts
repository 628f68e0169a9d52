import { isLive, isSuccessor, type Task } from "../../../model/task/task.ts";

/**
 * For start-first updates: the service's old tasks that stop as soon as the new task in their slot runs. Old tasks for
 * whose end a successor waits are left out, because they count as gone anyway.
 */
export function givingWayTo(next: Task, tasks: readonly Task[]): readonly Task[] {
  const live = tasks.filter(isLive);
  const isNew = (task: Task): boolean => task.specVersion === next.specVersion;
  const filled = new Set(live.filter(isNew).map(({ slot }) => slot));
  const awaited = new Set(live.filter(isSuccessor).map(({ startAfterTask }) => startAfterTask));
  return live.filter((task) => !isNew(task) && filled.has(task.slot) && !awaited.has(task.id));
}
