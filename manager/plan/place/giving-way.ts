import { isLive, isSuccessor, type Task } from "../../../model/task/task.ts";

/**
 * For start-first updates, returns the old tasks that will stop once the new task in their slot is running. Tasks with
 * a waiting successor are omitted, because they are already discounted.
 */
export function findTasksBeingReplaced(next: Task, tasks: readonly Task[]): readonly Task[] {
  const live = tasks.filter(isLive);
  const isNew = (task: Task): boolean => task.specVersion === next.specVersion;
  const filled = new Set(live.filter(isNew).map(({ slot }) => slot));
  const awaited = new Set(live.filter(isSuccessor).map(({ startAfterTask }) => startAfterTask));
  return live.filter((task) => !isNew(task) && filled.has(task.slot) && !awaited.has(task.id));
}
