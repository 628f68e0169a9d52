import type { Instant } from "../base/clock.ts";
import { limits } from "../base/limit.ts";

/**
 * The state of a job with a schedule. Part of the service's row, so that a new leader goes on where the last one
 * stopped.
 */
export interface JobRuns {
  /**
   * The first due time that was not handled yet. It is stored, so that it is neither forgotten nor handled twice.
   * Absent if there is none.
   */
  readonly due?: Instant;
  /** The due time of the run that waits for the previous one to end. */
  readonly queued?: Instant;
  /** The last runs, oldest first. */
  readonly history: readonly JobRun[];
}

/** One run of a job, or the reason why a due run did not happen. */
export interface JobRun {
  readonly due: Instant;
  /** The job iteration of its tasks; absent if there was none. */
  readonly iteration?: number;
  readonly startedAt?: Instant;
  readonly endedAt?: Instant;
  readonly outcome: "running" | "complete" | "failed" | "replaced" | "skipped" | "missed";
  /** The error of the first task that failed for good: "task: non-zero exit (3)". */
  readonly error?: string;
}

/** How a run ended. */
export interface RunEnd {
  readonly outcome: "complete" | "failed" | "replaced";
  readonly endedAt: Instant;
  readonly error?: string;
}

/** The run in progress. A job has at most one. */
export function openRun(runs: JobRuns): JobRun | undefined {
  return runs.history.findLast((run) => run.outcome === "running");
}

/** The last run that is over. One that has failed counts before those that were skipped while it went on. */
export function lastRun({ history }: JobRuns): JobRun | undefined {
  const over = history.filter(({ outcome }) => outcome !== "running");
  const tried = over.findLast(({ outcome }) => outcome !== "skipped");
  return tried?.outcome === "failed" ? tried : over.at(-1);
}

/** Adds a run. If there are too many, the oldest one that has ended is dropped. */
export function withRun(history: readonly JobRun[], run: JobRun): readonly JobRun[] {
  const longer = [...history, run];
  const oldest = longer.findIndex(({ outcome }) => outcome !== "running");
  return longer.length <= limits.jobRunsMax ? longer : longer.toSpliced(oldest, 1);
}

/** Ends the run in progress. */
export function withEnd(history: readonly JobRun[], end: RunEnd): readonly JobRun[] {
  return history.map((run) => (run.outcome === "running" ? { ...run, ...end } : run));
}
