import { Cron as Croner } from "croner";
import type { Instant } from "../../base/clock.ts";
import { getErrorMessage } from "../../base/error.ts";
import type { Labels } from "../cluster/meta.ts";
import { invalid } from "../shared/error.ts";
import { limits } from "../shared/limit.ts";
import { parseLabel } from "./table/read.ts";

export interface Cron {
  /** A cron expression with five fields, or a short form such as `@hourly`. */
  readonly expression: string;
  readonly timezone: string;
}

/** A job's schedule, parsed from its service labels. */
export interface Schedule extends Cron {
  /** The action to take if a run is due while the previous run is still in progress. */
  readonly overlap: "skip" | "queue" | "replace";
  /** The action to take if a run was due while the cluster had no leader. */
  readonly misfire: "run" | "skip";
  /** If true, no new runs are started. */
  readonly suspend: boolean;
}

/** Parses the schedule labels, if present. Throws INVALID with the name of the offending label. */
export function parseSchedule(labels: Labels): Schedule | undefined {
  const expression = labels[scheduleLabel];
  for (const label of Object.keys(labels)) {
    if (!label.startsWith(`${scheduleLabel}.`)) continue;
    if (!options.includes(label))
      throw invalid(`label ${label} is unknown; the options for ${scheduleLabel} are ${options.join(", ")}`);
    if (expression === undefined) throw invalid(`label ${label} requires the label ${scheduleLabel}`);
  }
  if (expression === undefined) return undefined;
  return {
    expression: expression.trim(),
    timezone: parseLabel(labels, optionLabels.timezone),
    overlap: parseLabel(labels, optionLabels.overlap),
    misfire: parseLabel(labels, optionLabels.misfire),
    suspend: parseLabel(labels, optionLabels.suspend),
  };
}

/** Throws INVALID with the name of the offending label if the schedule is invalid or would never run. */
export function validateSchedule(labels: Labels, isJob: boolean): void {
  const schedule = parseSchedule(labels);
  if (schedule === undefined) return;
  if (!isJob)
    throw invalid(`label ${scheduleLabel}: only services in replicated-job or global-job mode can have a schedule`);
  validateCron(schedule, `label ${scheduleLabel}`, `label ${optionLabels.timezone}`);
}

/** Throws INVALID if the schedule would never run. The error message starts with `subject` or `timezoneSubject`. */
export function validateCron(schedule: Cron, subject: string, timezoneSubject: string): void {
  if (!isTimezone(schedule.timezone))
    throw invalid(`${timezoneSubject}: '${schedule.timezone}' is not a valid time zone`);
  const { expression } = schedule;
  if (expression.length > limits.scheduleLengthMax) {
    throw invalid(
      `${subject}: a schedule can have at most ${limits.scheduleLengthMax} characters; use ranges or steps`,
    );
  }
  if (!expressionPattern.test(expression)) {
    throw invalid(`${subject}: '${expression}' must have five fields or be one of @hourly, @daily, @weekly, …`);
  }
  if (hasNextRun(schedule, subject)) return;
  throw invalid(`${subject}: '${expression}' does not match any date`);
}

/** Returns the first due time after `after`. The result depends only on the expression and the time zone. */
export function getNextRun(schedule: Cron, after: Instant): Instant | undefined {
  return createCron(schedule).nextRun(new Date(after))?.getTime();
}

/**
 * Iterates over the scheduled run times, starting at `first`. Returns two times: `last` is the latest run time that is
 * after `since` and not after `now`, and `next` is the earliest run time after `now`.
 */
export function scanDueTimes(
  schedule: Schedule,
  { first, since, now }: { readonly first: Instant; readonly since: Instant; readonly now: Instant },
): { readonly last: Instant | undefined; readonly next: Instant | undefined } {
  const cron = createCron(schedule);
  let last = first > since ? first : undefined;
  let next = cron.nextRun(new Date(last ?? since));
  for (; next !== null && next.getTime() <= now; next = cron.nextRun(next)) last = next.getTime();
  return { last, next: next?.getTime() };
}

export const scheduleLabel = "skein.schedule";
export const suspendScheduleLabel = "skein.schedule.suspend";
const optionLabels = {
  timezone: "skein.schedule.timezone",
  overlap: "skein.schedule.overlap",
  misfire: "skein.schedule.misfire",
  suspend: suspendScheduleLabel,
} as const;
const options: readonly string[] = Object.values(optionLabels);
const expressionPattern = /^(\S+\s+\S+\s+\S+\s+\S+\s+\S+|@(hourly|daily|midnight|weekly|monthly|yearly|annually))$/i;

/** The Cron object is paused and has no callback, so it only computes times. */
function createCron({ expression, timezone }: Cron): Croner {
  return new Croner(withExplicitRanges(expression), { paused: true, mode: "5-part", timezone });
}

/** The highest value of each cron field: minute, hour, day of the month, month and day of the week. */
const maxCronFieldValues: readonly number[] = [59, 23, 31, 12, 6];

/**
 * Rewrites a step with a start value, such as `0/5`, as `0-59/5`. Most cron implementations accept both forms, but the
 * croner library requires the range.
 */
function withExplicitRanges(expression: string): string {
  const fields = expression.split(/\s+/).map((field, index) =>
    field.replace(/(?<=^|,)(\d+|[a-z]{3})(?=\/)/gi, (start) => {
      // In the day-of-week field, the start can exceed the usual maximum of 6, because Sunday can also be written as 7.
      const end = Math.max(maxCronFieldValues[index] ?? 0, Number(start) || 0);
      return `${start}-${end}`;
    }),
  );
  return fields.join(" ");
}

function hasNextRun(schedule: Cron, subject: string): boolean {
  try {
    return getNextRun(schedule, 0) !== undefined;
  } catch (error) {
    throw invalid(`${subject}: '${schedule.expression}' is not a valid cron expression (${getErrorMessage(error)})`);
  }
}

function isTimezone(timezone: string): boolean {
  try {
    return new Intl.DateTimeFormat("en", { timeZone: timezone }).resolvedOptions().timeZone !== "";
  } catch {
    return false; // Intl throws for an unknown zone.
  }
}
