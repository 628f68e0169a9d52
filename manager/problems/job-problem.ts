import type { Problem } from "../../model/api/live.ts";
import type { View } from "../../model/cluster/view.ts";
import { findLastRun, type JobRuns } from "../../model/service/job-run.ts";
import type { Service } from "../../model/service/service.ts";
import { findRunFailure, listUnfinishedTasks } from "../../model/task/job-failure.ts";
import type { Task } from "../../model/task/task.ts";
import { findLastFailedTask, suggestAction } from "./task-action.ts";

type Finding = Omit<Problem, "id" | "about" | "level">;

/** Reports a job whose last run has failed, or whose current run cannot start or is being retried. */
export function findJobProblems(view: View, service: Service): readonly Problem[] {
  const { id, spec, runs } = service;
  const tasks = [...view.tasksOfService(id)];
  const finding = (runs && checkLastRun(spec.Name, runs, tasks)) ?? checkCurrentRun(view, service, tasks);
  return finding === undefined
    ? []
    : [{ id: `run/${id}`, level: "error", about: { kind: "service", id, name: spec.Name }, ...finding }];
}

function checkLastRun(name: string, runs: JobRuns, tasks: readonly Task[]): Finding | undefined {
  const lastRun = findLastRun(runs);
  if (lastRun?.outcome !== "failed") return undefined;
  const sinceSuccess = runs.history.slice(runs.history.findLastIndex(({ outcome }) => outcome === "complete") + 1);
  const first = sinceSuccess.find(({ outcome }) => outcome === "failed") ?? lastRun;
  return {
    state: "failed",
    title: `The last run of ${name} failed`,
    cause: lastRun.error ?? "tasks failed",
    since: first.endedAt ?? first.due,
    command: `skein service logs ${name}`,
    task: findLastFailedTask(tasks)?.id,
    action: { kind: "logs" },
  };
}

function checkCurrentRun(view: View, service: Service, tasks: readonly Task[]): Finding | undefined {
  const name = service.spec.Name;
  const unfinishedTasks = listUnfinishedTasks(service, tasks);
  const waitingTask = unfinishedTasks.find(
    ({ status, desiredState }) =>
      status.state === "pending" && status.error !== undefined && desiredState === "complete",
  );
  if (waitingTask !== undefined)
    return {
      state: "pending",
      title: `Job ${name} cannot start`,
      cause: waitingTask.status.error ?? "",
      since: waitingTask.meta.createdAt,
      command: `skein service explain ${name}`,
      action: suggestAction(view, waitingTask, undefined),
    };
  const failure = findRunFailure(service, tasks);
  if (failure === undefined) return undefined;
  const taskWithLog = findLastFailedTask(unfinishedTasks);
  return {
    state: failure.isRetrying ? "failing" : "failed",
    title: `Job ${name} ${failure.isRetrying ? "is failing" : "failed"}`,
    cause: failure.message,
    since: failure.since,
    command: `skein service logs ${name}`,
    task: taskWithLog?.id,
    action: suggestAction(view, failure.task, taskWithLog),
  };
}
