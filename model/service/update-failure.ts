import type { Instant } from "../../base/clock.ts";
import type { TaskId } from "../../base/id.ts";
import { withoutRetryHint } from "../release/transitions.ts";
import type { Task } from "../task/task.ts";
import type { Service } from "./service.ts";

/** The root cause of a failed update. It is copied from the failed task, because task history is deleted over time. */
export interface UpdateFailure {
  readonly cause: string;
  /** The failed task, if it had a container and therefore may have logs. */
  readonly taskId?: TaskId;
}

/** An update that the managers rolled back, because its failure action is `rollback`. */
export interface AutomaticRollback extends UpdateFailure {
  readonly at: Instant;
  /** The number and the image of the revision that failed. */
  readonly revision: number;
  readonly image: string;
  /** Set if the update failed before it replaced any replica. */
  readonly stage?: "release" | "canary";
  readonly restoredSpecVersion: number;
}

export function describeTaskFailure({ id, status }: Task): UpdateFailure {
  const cause = status.error ?? (status.state === "complete" ? "the task exited with code 0" : status.message);
  return { cause, ...(status.containerId !== undefined && { taskId: id }) };
}

/** Returns why the service's update or rollback is paused. A held update that is only waiting has not failed. */
export function getUpdateFailure({ updateStatus }: Service): UpdateFailure | undefined {
  if (updateStatus?.state !== "paused" && updateStatus?.state !== "rollback_paused") return undefined;
  const { hold, failure, message } = updateStatus;
  // A leader of an older version stores only the message.
  if (hold === undefined) return failure ?? { cause: message };
  if (hold.phase !== "release_failed" && hold.phase !== "canary_failed") return undefined;
  const { releaseTaskId: taskId } = hold;
  return failure ?? { cause: withoutRetryHint(message), ...(taskId !== undefined && { taskId }) };
}

/** Returns the automatic rollback that users still have to be informed of. */
export function getAutomaticRollback({ automaticRollback, specVersion }: Service): AutomaticRollback | undefined {
  // A leader of an older version does not remove the record when it handles the next update.
  return automaticRollback?.restoredSpecVersion === specVersion ? automaticRollback : undefined;
}
