import type { Instant } from "../../base/clock.ts";
import { limits } from "../shared/limit.ts";

/** The state of a scheduled job. Stored with the service so that a new leader can resume the schedule. */
export interface JobRuns {
  /**
   * The earliest scheduled run time that has not been handled yet, if any. It is stored so that a run is neither missed
   * nor started twice.
   */
  readonly due?: Instant;
  /** The scheduled time of the run that is waiting for the current run to finish. */
  readonly queued?: Instant;
  /** Recent runs, oldest first. */
  readonly history: readonly JobRun[];
}

/** A job run, or a record of why a scheduled run did not start. */
export interface JobRun {
  readonly due: Instant;
  /** The job iteration of the run's tasks. Absent if the run did not start. */
  readonly iteration?: number;
  readonly startedAt?: Instant;
  readonly endedAt?: Instant;
  readonly outcome: "running" | "complete" | "failed" | "replaced" | "skipped" | "missed";
  /** The error of the first task that failed permanently, such as "task: non-zero exit (3)". */
  readonly error?: string;
}

/** How a run ended. */
export interface RunResult {
  readonly outcome: "complete" | "failed" | "replaced";
  readonly endedAt: Instant;
  readonly error?: string;
}

/** Returns the run that is in progress. A job has at most one such run. */
export function findActiveRun(runs: JobRuns): JobRun | undefined {
  return runs.history.findLast((run) => run.outcome === "running");
}

/** Returns the last finished run. As an exception, a failed run is returned if it was followed only by skipped runs. */
export function findLastRun({ history }: JobRuns): JobRun | undefined {
  const finishedRuns = history.filter(({ outcome }) => outcome !== "running");
  const lastAttempt = finishedRuns.findLast(({ outcome }) => outcome !== "skipped");
  return lastAttempt?.outcome === "failed" ? lastAttempt : finishedRuns.at(-1);
}

/** Appends a run. If the history is full, the oldest finished run is dropped. */
export function appendRun(history: readonly JobRun[], run: JobRun): readonly JobRun[] {
  const extendedHistory = [...history, run];
  const oldest = extendedHistory.findIndex(({ outcome }) => outcome !== "running");
  return extendedHistory.length <= limits.jobRunsMax ? extendedHistory : extendedHistory.toSpliced(oldest, 1);
}

/** Ends the run in progress. */
export function endActiveRun(history: readonly JobRun[], end: RunResult): readonly JobRun[] {
  return history.map((run) => (run.outcome === "running" ? { ...run, ...end } : run));
}
