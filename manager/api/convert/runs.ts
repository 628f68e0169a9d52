import type * as answer from "../../../model/api/responses.ts";
import type { JobRun } from "../../../model/service/job-run.ts";
import type { Service } from "../../../model/service/service.ts";
import { findRunFailure } from "../../../model/task/job-failure.ts";
import { compareByAge, hasFailed, type Task } from "../../../model/task/task.ts";
import { buildResponse, formatOptionalRfc3339, formatRfc3339 } from "./meta.ts";

/** Returns the runs of a scheduled job, oldest first. A queued run comes last. */
export function convertRuns(service: Service, tasks: readonly Task[]): readonly answer.JobRun[] {
  const { runs } = service;
  const pastRuns = (runs?.history ?? []).map((run) => convertRun(run, service, tasks));
  return runs?.queued === undefined ? pastRuns : [...pastRuns, { Due: formatRfc3339(runs.queued), Outcome: "queued" }];
}

const reasons: Partial<Record<JobRun["outcome"], string>> = {
  skipped: "the previous run had not finished",
  missed: "the cluster had no leader at that time, or the schedule was suspended",
};

function convertRun(run: JobRun, service: Service, tasks: readonly Task[]): answer.JobRun {
  const { due, iteration, startedAt, endedAt, outcome, error } = run;
  const started = tasks
    .filter(({ jobIteration, status }) => iteration !== undefined && jobIteration === iteration && status.containerId)
    .sort(compareByAge);
  const task = (outcome === "complete" ? undefined : started.findLast(hasFailed)) ?? started.at(-1);
  return buildResponse<answer.JobRun>({
    Due: formatRfc3339(due),
    JobIteration: iteration === undefined ? undefined : { Index: iteration },
    StartedAt: formatOptionalRfc3339(startedAt),
    EndedAt: formatOptionalRfc3339(endedAt),
    Outcome: outcome,
    Err: outcome === "running" ? findRunFailure(service, tasks)?.message : (error ?? reasons[outcome]),
    ExitCode: outcome === "complete" ? 0 : task && hasFailed(task) ? task.status.exitCode : undefined,
    TaskID: task?.id,
  });
}
