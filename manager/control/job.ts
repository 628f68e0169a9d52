import type { Instant } from "../../base/clock.ts";
import { getNextRun, parseSchedule, type Schedule } from "../../model/labels/schedule.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { appendRun, endActiveRun, type JobRuns } from "../../model/service/job-run.ts";
import type { Service } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";

type JobPart = Pick<Service, "jobIteration" | "jobLastExecution" | "runs">;

export function isJob(spec: ServiceSpec): boolean {
  return spec.Mode.ReplicatedJob !== undefined || spec.Mode.GlobalJob !== undefined;
}

/** The job's part of a new service: it runs at once, or is scheduled. */
export function newJob(spec: ServiceSpec, now: Instant): JobPart {
  if (!isJob(spec)) return {};
  const schedule = parseSchedule(spec.Labels);
  if (schedule === undefined) return { jobIteration: 0, jobLastExecution: now };
  return { jobIteration: 0, runs: { ...dueAfter(schedule, now), history: [] } };
}

/** The job's part after an update: the job runs again. One with a schedule runs at once only if the update is forced. */
export function updatedJob(before: Service, spec: ServiceSpec, now: Instant): JobPart {
  if (!isJob(spec)) return {};
  const isForced = before.spec.TaskTemplate.ForceUpdate !== spec.TaskTemplate.ForceUpdate;
  const iteration = (before.jobIteration ?? 0) + 1;
  const schedule = parseSchedule(spec.Labels);
  if (schedule === undefined) return { jobIteration: iteration, jobLastExecution: now };
  const isResumed = isStopped(before.spec) && !isStopped(spec);
  const runs = rescheduled(before, { schedule, isResumed }, now);
  if (!isForced) return { runs };
  const history = appendRun(endActiveRun(runs.history, { outcome: "replaced", endedAt: now }), {
    due: now,
    iteration,
    startedAt: now,
    outcome: "running",
  });
  return { jobIteration: iteration, jobLastExecution: now, runs: { ...runs, history } };
}

/** The job's part after an update that leaves the spec unchanged; undefined if the service is not a job that runs on demand. */
export function repeatedJob(service: Service, now: Instant): JobPart | undefined {
  const { spec } = service;
  if (!isJob(spec) || isStopped(spec) || parseSchedule(spec.Labels) !== undefined) return undefined;
  return updatedJob(service, spec, now);
}

/** The job's part after a rollback: the job runs again. One with a schedule only waits for its next run. */
export function rolledBackJob(before: Service, spec: ServiceSpec, now: Instant): JobPart {
  const { ForceUpdate } = before.spec.TaskTemplate;
  return updatedJob(before, { ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate } }, now);
}

/** The job's part after a stopped job was started again. Runs that it missed are not made up for. */
export function resumedJob(before: Service, spec: ServiceSpec, now: Instant): Pick<JobPart, "runs"> {
  const schedule = parseSchedule(spec.Labels);
  if (before.runs === undefined || schedule === undefined) return {};
  return { runs: rescheduled(before, { schedule, isResumed: !isStopped(spec) }, now) };
}

/** The runs after a change of the schedule: the next one is computed from now. What the old schedule had queued is skipped. */
function rescheduled(
  before: Service,
  { schedule, isResumed }: { readonly schedule: Schedule; readonly isResumed: boolean },
  now: Instant,
): JobRuns {
  const { runs } = before;
  if (runs === undefined) return { ...dueAfter(schedule, now), history: adopted(before) };
  const isSame = JSON.stringify(parseSchedule(before.spec.Labels)) === JSON.stringify(schedule);
  if (isSame && !isResumed) return runs;
  const { queued, history } = runs;
  const kept = queued === undefined ? history : appendRun(history, { due: queued, outcome: "skipped" });
  return { ...dueAfter(schedule, now), history: kept };
}

function dueAfter(schedule: Schedule, now: Instant): Pick<JobRuns, "due"> {
  const due = getNextRun(schedule, now);
  return due === undefined ? {} : { due };
}

/** The last run of a job that had no schedule so far. It may still be running. */
function adopted({ jobIteration, jobLastExecution }: Service): JobRuns["history"] {
  if (jobIteration === undefined || jobLastExecution === undefined) return [];
  return [{ due: jobLastExecution, iteration: jobIteration, startedAt: jobLastExecution, outcome: "running" }];
}
