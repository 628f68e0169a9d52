import { isReplica } from "../../../model/release/hold.ts";
import { isCrashLooping, isUnderCrashWatch } from "../../../model/service/crash-loop.ts";
import type { Task } from "../../../model/task/task.ts";
import { groupSlotsByNode, groupSlotsByNumber, type Slot } from "../index/slot.ts";
import type { ReconcileContext } from "./loss.ts";

/**
 * Returns a task that has just crashed, if its crash loop fails the service's last update. Older crashes alone never
 * do, so that a user can resume the update.
 */
export function findLateCrash(
  slots: readonly Slot[],
  { service, view, now }: Pick<ReconcileContext, "service" | "view" | "now">,
): Task | undefined {
  const isLooping = (task: Task, { tasks }: Slot): boolean =>
    task.specVersion === service.specVersion && isCrashLooping(task, tasks) && isUnderCrashWatch(service, tasks, now);
  const [crashed] = slots.flatMap((slot) => slot.wanted.filter((task) => isLooping(task, slot)));
  const { MaxFailureRatio = 0 } = service.spec.UpdateConfig ?? {};
  if (crashed === undefined || MaxFailureRatio === 0) return crashed;
  // After an update has completed, `slots` may contain only the slots that have changed.
  const groupSlots = service.spec.Mode.Global === undefined ? groupSlotsByNumber : groupSlotsByNode;
  const all = groupSlots([...view.tasksOfService(service.id)].filter(isReplica));
  const looping = all.filter((slot) => slot.tasks.some((task) => isLooping(task, slot)));
  return looping.length / all.length > MaxFailureRatio ? crashed : undefined;
}
