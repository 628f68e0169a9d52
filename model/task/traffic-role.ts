import { isExcludedFromTraffic } from "../release/hold.ts";
import { withholdsTraffic } from "./checks.ts";
import { isDesiredAlive, type Task } from "./task.ts";

/**
 * The traffic that a task can receive, judged by its own row. `backends.ts` chooses among the tasks of a service.
 *
 * - `serving`: the task is ready, and may receive load-balanced traffic. Job tasks can serve too.
 * - `preview`: the task is ready, but is a canary that only the preview route uses.
 * - `unconfirmed`: the task was running when its node went down.
 * - `starting`: the container runs and has DNS records, but is not ready yet.
 * - `unready`: the task fails its `ready` check, is not a primary, and keeps only its DNS records.
 * - `draining`: the task must stop, and keeps only its open connections.
 */
export type TrafficRole = "serving" | "preview" | "unconfirmed" | "starting" | "unready" | "draining" | "none";

export function getTrafficRole(task: Task): TrafficRole {
  const { state, isStarted, isInterrupted } = task.status;
  const isReachable = task.away === undefined;
  if (isExcludedFromTraffic(task))
    return task.role.kind === "canary" && isReachable && wasLastRunning(task) && !withholdsTraffic(task.status.checks)
      ? "preview"
      : "none";
  if (!isDesiredAlive(task)) return state === "running" ? "draining" : "none";
  if (!wasLastRunning(task))
    return isReachable && isStarted === true && (state === "starting" || isInterrupted === true) ? "starting" : "none";
  if (isReachable) return withholdsTraffic(task.status.checks) ? "unready" : "serving";
  // The replacement of a standalone container is a separate service that has the same DNS names.
  return task.spec.Runtime === "attachment" ? "none" : "unconfirmed";
}

/** Whether the task should run, and its container was running at the last report. */
export function wasLastRunning(task: Task): boolean {
  const { state, isStopped, isInterrupted } = task.status;
  return state === "running" && isStopped !== true && isInterrupted !== true && isDesiredAlive(task);
}
