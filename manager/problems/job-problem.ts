import type { Instant } from "../../base/clock.ts";
import type { Problem } from "../../model/api/live.ts";
import type { View } from "../../model/cluster/view.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { findActiveRun, findLastRun, type JobRuns } from "../../model/service/job-run.ts";
import type { Service } from "../../model/service/service.ts";
import { findRunFailure, listUnfinishedTasks } from "../../model/task/job-failure.ts";
import type { Task } from "../../model/task/task.ts";
import { findLastFailedTask, suggestAction } from "./task-action.ts";

type Finding = Omit<Problem, "id" | "about" | "level">;

/** A job with a short interval may skip some runs while it works through a backlog. */
const maxBlockingRunMs = 3_600_000;
const maxReplacedRuns = 3;

/** Reports a job whose last run has failed, or whose current run cannot start, is being retried or does not end. */
export function findJobProblems(view: View, service: Service, now: Instant): readonly Problem[] {
  const { id, spec, runs } = service;
  const tasks = [...view.tasksOfService(id)];
  const finding = (runs && checkLastRun(spec.Name, runs, tasks)) ?? checkCurrentRun(view, service, tasks);
  const about = { kind: "service", id, name: spec.Name } as const;
  if (finding !== undefined) return [{ id: `run/${id}`, level: "error", about, ...finding }];
  const overrun = runs && (checkBlockingRun(spec.Name, runs, now) ?? checkReplacedRuns(service, runs));
  if (overrun === undefined) return [];
  // A slow run is indistinguishable from a hanging run, so this is only a warning.
  const advice = {
    state: "not finishing",
    command: `skein service logs ${spec.Name}`,
    action: { kind: "logs" },
  } as const;
  return [{ id: `run-overdue/${id}`, level: "warning", about, ...advice, ...overrun }];
}

type Overrun = Pick<Problem, "title" | "cause" | "since">;

function checkBlockingRun(name: string, runs: JobRuns, now: Instant): Overrun | undefined {
  const run = findActiveRun(runs);
  if (run?.startedAt === undefined || now - run.startedAt < maxBlockingRunMs) return undefined;
  const skipped = runs.history.slice(runs.history.indexOf(run)).some(({ outcome }) => outcome === "skipped");
  if (!skipped && runs.queued === undefined) return undefined;
  return {
    title: `A run of ${name} has not finished, and blocks the later runs`,
    cause: `if the run hangs, replace it: run "skein service restart ${name}"`,
    since: run.startedAt,
  };
}

function checkReplacedRuns({ spec }: Service, { history }: JobRuns): Overrun | undefined {
  if (getServiceSettings(spec).schedule?.overlap !== "replace") return undefined;
  const sinceResult = history.slice(history.findLastIndex(({ outcome }) => outcome === "complete") + 1);
  const replaced = sinceResult.filter(({ outcome }) => outcome === "replaced");
  const [first] = replaced;
  if (first === undefined || replaced.length < maxReplacedRuns) return undefined;
  return {
    title: `The runs of ${spec.Name} do not finish`,
    cause: "each run is still active when the next run replaces it: check whether the job hangs, or run it less often",
    since: first.endedAt ?? first.due,
  };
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
