import type { Instant } from "../../base/clock.ts";
import { findActiveRun } from "../service/job-run.ts";
import type { Service } from "../service/service.ts";
import { compareByAge, hasFailed, isDesiredAlive, type Task } from "./task.ts";

export interface RunFailure {
  /** The failed task, or its replacement if the task history no longer has the failed task. */
  readonly task: Task;
  readonly message: string;
  readonly since: Instant;
  readonly isRetrying: boolean;
}

/** Returns the tasks of the job's current run, oldest first, without the slots that have completed. */
export function listUnfinishedTasks({ spec, jobIteration }: Service, tasks: readonly Task[]): readonly Task[] {
  const current = tasks.filter((task) => task.jobIteration === jobIteration);
  const slots = Map.groupBy(current, ({ slot, nodeId }) => (spec.Mode.GlobalJob === undefined ? slot : nodeId));
  return [...slots.values()]
    .filter((attempts) => attempts.every(({ status }) => status.state !== "complete"))
    .flat()
    .sort(compareByAge);
}

/**
 * Returns the failure in the job's current run that no retry has made up for. A task that a reboot has interrupted is no
 * failure. A scheduled job records the result of a finished run in its history instead.
 */
export function findRunFailure(service: Service, tasks: readonly Task[]): RunFailure | undefined {
  if (service.runs !== undefined && findActiveRun(service.runs) === undefined) return undefined;
  const unfinished = listUnfinishedTasks(service, tasks);
  const failed = unfinished.findLast((task) => hasFailed(task) && task.status.isInterrupted !== true);
  const retry = unfinished.findLast((task) => task.restart !== undefined && isDesiredAlive(task));
  const task = failed ?? ((retry?.restart?.attempt ?? 0) > 1 ? retry : undefined);
  if (task === undefined) return undefined;
  const error = task.status.error ?? task.restart?.error ?? "a task failed";
  return {
    task,
    message: retry === undefined ? error : `${error}; retrying, attempt ${(retry.restart?.attempt ?? 0) + 1}`,
    since: (retry ?? task).restart?.since ?? task.status.timestamp,
    isRetrying: retry !== undefined,
  };
}
