import { type Instant, never } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getNextRun, type Schedule, scanDueTimes } from "../../../model/labels/schedule.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { appendRun, endActiveRun, findActiveRun, type JobRuns } from "../../../model/service/job-run.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { times } from "../../../model/shared/limit.ts";
import { mergeResults, noActions, type ReconcileResult } from "./action.ts";
import type { JobResult } from "./job.ts";

interface ScheduleInput {
  readonly service: ConfiguredService;
  readonly view: Pick<View, "cluster">;
  readonly now: Instant;
}

/**
 * Performs one step of a scheduled job. Records the end of a finished run, and starts or skips a run that is due. The
 * `job` callback reconciles the current run, and is not called between runs. For a job without a schedule, this
 * function only calls `job`.
 */
export function reconcileSchedule({ service, view, now }: ScheduleInput, job: () => JobResult): ReconcileResult {
  const { runs } = service;
  const { schedule } = getServiceSettings(service.spec);
  if (runs === undefined || schedule === undefined) return job();
  const activeRun = findActiveRun(runs);
  const result: JobResult = activeRun === undefined ? noActions : job();
  if (result.ended !== undefined) {
    if (result.actions.length > 0) return result; // Apply the actions for the run's last tasks first.
    const endedAt = Math.max(result.ended.endedAt, activeRun?.startedAt ?? 0);
    return updateRuns({ ...runs, history: endActiveRun(runs.history, { ...result.ended, endedAt }) });
  }
  if (schedule.suspend || view.cluster()?.schedulesSuspendedAt !== undefined) return result;
  const { queued, ...rest } = runs;
  if (queued !== undefined && activeRun === undefined) return startRun(service, rest, queued, now);
  const { due = never } = runs;
  if (due <= now) return handleDueRun(service, schedule, runs, { first: due, now });
  // The stored time is too late if the clock was set back.
  const next = due === never ? never : (getNextRun(schedule, now) ?? never);
  return next < due ? updateRuns({ ...runs, due: next }) : mergeResults([result, { actions: [], wakeAt: due }]);
}

/** Starts, queues or skips a run that is due. If several runs are due, only the latest may start. */
function handleDueRun(
  service: ConfiguredService,
  schedule: Schedule,
  { due: _, ...runs }: JobRuns,
  { first, now }: { readonly first: Instant; readonly now: Instant },
): ReconcileResult {
  const { last, next } = scanDueTimes(schedule, { first, since: now - times.misfireMaxMs, now });
  const isTooLate = last === undefined || (schedule.misfire === "skip" && now - last > times.misfireMs);
  const isMissed = isTooLate || first !== last;
  const history = isMissed ? appendRun(runs.history, { due: first, outcome: "missed" }) : runs.history;
  const updatedRuns: JobRuns = { ...runs, ...(next === undefined ? {} : { due: next }), history };
  if (isTooLate) return updateRuns(updatedRuns);
  if (findActiveRun(runs) === undefined) return startRun(service, updatedRuns, last, now);
  if (schedule.overlap === "replace") {
    return startRun(
      service,
      { ...updatedRuns, history: endActiveRun(history, { outcome: "replaced", endedAt: now }) },
      last,
      now,
    );
  }
  if (schedule.overlap === "queue" && runs.queued === undefined) return updateRuns({ ...updatedRuns, queued: last });
  return updateRuns({ ...updatedRuns, history: appendRun(history, { due: last, outcome: "skipped" }) });
}

function startRun(service: ConfiguredService, runs: JobRuns, due: Instant, now: Instant): ReconcileResult {
  const iteration = (service.jobIteration ?? 0) + 1;
  const history = appendRun(runs.history, { due, iteration, startedAt: now, outcome: "running" });
  return { actions: [{ kind: "runs", runs: { ...runs, history }, iteration }], wakeAt: never };
}

function updateRuns(runs: JobRuns): ReconcileResult {
  return { actions: [{ kind: "runs", runs }], wakeAt: never };
}
