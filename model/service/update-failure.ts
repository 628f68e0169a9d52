import type { Instant } from "../../base/clock.ts";
import type { TaskId } from "../../base/id.ts";
import { withoutRetryHint } from "../release/transitions.ts";
import type { Task } from "../task/task.ts";
import type { Service } from "./service.ts";

/** The root cause of a failed update. It is copied from the failed task, because task history is deleted over time. */
export interface UpdateFailure {
  readonly cause: string;
  /** The ID of the failed task. Set only if the task had a container, and therefore may have logs. */
  readonly taskId?: TaskId;
}

/** An update that failed and that the managers rolled back, because its failure action is `rollback`. */
export interface AutomaticRollback extends UpdateFailure {
  readonly at: Instant;
  /** `revision` and `image` identify the revision that failed. */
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

/**
 * Returns the failure that paused the service's update or rollback. Returns undefined if the update is only waiting for
 * its release command or canary promotion.
 */
export function getUpdateFailure({ updateStatus }: Service): UpdateFailure | undefined {
  if (updateStatus?.state !== "paused" && updateStatus?.state !== "rollback_paused") return undefined;
  const { hold, failure, message } = updateStatus;
  // A leader that runs an older version stores only the message, and not `failure`.
  if (hold === undefined) return failure ?? { cause: message };
  if (hold.phase !== "release_failed" && hold.phase !== "canary_failed") return undefined;
  const { releaseTaskId: taskId } = hold;
  return failure ?? { cause: withoutRetryHint(message), ...(taskId !== undefined && { taskId }) };
}

/** Returns the last automatic rollback if it should still be shown to users. */
export function getAutomaticRollback({ automaticRollback, specVersion }: Service): AutomaticRollback | undefined {
  // Check that the rollback record is still current. A leader that runs an older version does not remove the record
  // when the service is updated again.
  return automaticRollback?.restoredSpecVersion === specVersion ? automaticRollback : undefined;
}
