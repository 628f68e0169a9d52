import type { Instant } from "../../base/clock.ts";
import type { TaskId } from "../shared/id.ts";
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
  /** The labels that the rollback did not revert, because they restrict access to a route. */
  readonly keptLabels?: readonly string[];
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
  const { hold, failure } = updateStatus;
  return hold === undefined || hold.phase === "release_failed" || hold.phase === "canary_failed" ? failure : undefined;
}

/** Returns the last automatic rollback, as long as the service has the version that it restored. */
export function getAutomaticRollback({ automaticRollback, specVersion }: Service): AutomaticRollback | undefined {
  return automaticRollback?.restoredSpecVersion === specVersion ? automaticRollback : undefined;
}
