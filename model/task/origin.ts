/**
 * The reason why the planner created a task:
 * - `slot`: its slot was empty, or the slot's previous task has exited or is moving.
 * - `update`: an update or a rollback. The task counts towards the update's failure ratio.
 * - `loss`: the previous task was lost with its node, or interrupted. Such a restart uses no attempt.
 * - `lossInUpdate`: the lost task was outdated, so its replacement is also a step of the running update.
 */
export type TaskOrigin = "slot" | "update" | "loss" | "lossInUpdate";

interface HasOrigin {
  readonly origin: TaskOrigin;
}

export function isUpdateStep({ origin }: HasOrigin): boolean {
  return origin === "update" || origin === "lossInUpdate";
}

export function replacesLostTask({ origin }: HasOrigin): boolean {
  return origin === "loss" || origin === "lossInUpdate";
}

/** Returns the origin of a replacement that is also a step of an update. */
export function toUpdateOrigin(task: HasOrigin): TaskOrigin {
  return replacesLostTask(task) ? "lossInUpdate" : "update";
}
