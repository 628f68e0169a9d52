import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Service } from "../../../model/service/service.ts";
import type { Task } from "../../../model/task/task.ts";
import { hasFailed } from "../../../model/task/task.ts";
import { findLastFailedTask, suggestAction } from "./task-action.ts";

/**
 * Reports a task in the job's current run if the task cannot be scheduled, or if it failed and no retry has succeeded.
 */
export function findJobProblems(
  view: View,
  { id, spec, jobIteration, runs }: Service,
  tasks: readonly Task[],
): readonly Problem[] {
  const currentRunTasks = tasks.filter((task) => task.jobIteration === jobIteration);
  const slots = Map.groupBy(currentRunTasks, ({ slot, nodeId }) => (spec.Mode.GlobalJob === undefined ? slot : nodeId));
  const unfinishedTasks = [...slots.values()]
    .filter((attempts) => attempts.every(({ status }) => status.state !== "complete"))
    .flat();
  const waitingTask = unfinishedTasks.find(
    ({ status, desiredState }) =>
      status.state === "pending" && status.error !== undefined && desiredState === "complete",
  );
  // For a scheduled job, failures are reported from its run history rather than from its tasks.
  const failedTask =
    runs === undefined
      ? unfinishedTasks.findLast((task) => hasFailed(task) && task.status.isInterrupted !== true)
      : undefined;
  const problemTask = waitingTask ?? failedTask;
  if (problemTask === undefined) return [];
  const name = spec.Name;
  const taskWithLog = findLastFailedTask([problemTask]);
  return [
    {
      id: `run/${id}`,
      level: "error",
      about: { kind: "service", id, name },
      title: problemTask === waitingTask ? `Job ${name} cannot start` : `Job ${name} failed`,
      cause: problemTask.status.error ?? "a task failed",
      since: problemTask.status.timestamp,
      command: `skein service ${problemTask === waitingTask ? "explain" : "logs"} ${name}`,
      task: taskWithLog?.id,
      action: suggestAction(view, problemTask, taskWithLog),
    },
  ];
}
