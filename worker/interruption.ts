import type { MonotonicTime } from "../base/clock.ts";
import { classifyMount } from "../model/service/mount-kind.ts";
import type { TaskItem } from "../model/task/assignment.ts";
import { restartBlockers } from "../model/task/local-restart.ts";

/*
 * If the host or the engine has stopped a container, the task has not exited: it is interrupted. The node resumes the
 * task by starting the same container again, which uses neither an attempt nor the delay of the restart policy.
 */

export const interruptedError = "the container was stopped by a reboot or a restart of Docker Engine";

export type ResumeDecision =
  | { readonly do: "resume" | "fail" }
  | { readonly do: "wait"; readonly restartRefusal?: string };

/**
 * Decides what happens to an interrupted task that should run. The leader is "pending" until it has sent the current
 * assignments, or until the search for it has taken too long.
 */
export function decideResume(item: TaskItem, leader: "present" | "pending" | "absent"): ResumeDecision {
  const { localRestart, spec } = item;
  if (localRestart === undefined || spec.RestartPolicy?.Condition === "none") return { do: "fail" };
  if (leader === "pending") return { do: "wait" };
  // A failover, a move and a slot lock change the desired state, so only a replacement remains to be ruled out.
  const { blockedBy, isReplaced } = localRestart;
  if (leader === "present") return { do: isReplaced === "unchecked" ? "wait" : isReplaced ? "fail" : "resume" };
  return blockedBy === undefined
    ? { do: "resume" }
    : { do: "wait", restartRefusal: restartBlockers[blockedBy] ?? blockedBy };
}

/** Whether a replacement on another node could write to the same files. */
export function mayShareData({ localRestart, spec }: TaskItem): boolean {
  const blockedBy = localRestart?.blockedBy;
  if (blockedBy === undefined || blockedBy === "fenced") return false;
  const { Mounts = [] } = spec.ContainerSpec;
  return blockedBy === "externalData" || Mounts.some((mount) => classifyMount(mount) === "external-data");
}

const minResumedRunMs = 10_000;

/**
 * An exit this soon after a resume counts as part of the interruption. Its usual cause is a PID or lock file that the
 * stopped process has left in the container, so a new container works.
 */
export function hasJustResumed(resumedAt: MonotonicTime | undefined, now: MonotonicTime): boolean {
  return resumedAt !== undefined && now < resumedAt + minResumedRunMs;
}
