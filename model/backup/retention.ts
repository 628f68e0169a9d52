import type { Instant } from "../../base/clock.ts";
import { invalid } from "../shared/error.ts";

const dayMs = 86_400_000;

/**
 * Maps each retention unit to a function that returns the period (in UTC) of a backup. With the unit `l` (last), each
 * backup is in a separate period.
 */
const periodFunctionsByUnit = {
  l: (_time: Instant, position: number) => position,
  h: (time: Instant) => Math.floor(time / 3_600_000),
  d: (time: Instant) => Math.floor(time / dayMs),
  // 1970-01-01 was a Thursday, and weeks start on Monday.
  w: (time: Instant) => Math.floor((time / dayMs + 3) / 7),
  m: (time: Instant) => new Date(time).getUTCFullYear() * 12 + new Date(time).getUTCMonth(),
  y: (time: Instant) => new Date(time).getUTCFullYear(),
} as const;

type RetentionUnit = keyof typeof periodFunctionsByUnit;
export type Retention = readonly { readonly unit: RetentionUnit; readonly count: number }[];

/** Applies only to the backups that were made under it, so that no upgrade or forgotten setting removes older backups. */
export const defaultRetentionText = "7d/4w/6m";
export const defaultRetention: Retention = parseRetention(defaultRetentionText, "the default retention");
export const keepAll: Retention = [{ unit: "l", count: Number.POSITIVE_INFINITY }];

/** Parses `all`, or a policy such as `7d/4w/6m`. Throws INVALID with a message that starts with `subject`. */
export function parseRetention(text: string, subject: string): Retention {
  return parseRetentionText(text, (problem) => {
    throw invalid(`${subject}: ${problem}`);
  });
}

export function parseRetentionText(text: string, fail: (problem: string) => never): Retention {
  if (text === "all") return keepAll;
  const rules = text.split("/").map((part) => {
    const [, count, unit] = /^([1-9]\d{0,3})([lhdwmy])$/.exec(part.trim()) ?? [];
    // The cast is safe because the regular expression matches only valid units.
    if (count !== undefined) return { unit: unit as RetentionUnit, count: Number(count) };
    const units = "l (last), h (hourly), d (daily), w (weekly), m (monthly) and y (yearly)";
    return fail(`"${text}" is not a retention policy such as 7d/4w/6m or all; the units are ${units}`);
  });
  return new Set(rules.map(({ unit }) => unit)).size < rules.length ? fail(`"${text}" uses a unit twice`) : rules;
}

export function formatRetention(retention: Retention): string {
  if (retention === keepAll) return "all";
  return retention.map(({ count, unit }) => `${count}${unit}`).join("/");
}

const hoursByUnit = { h: 1, d: 24, w: 7 * 24, m: 30 * 24, y: 360 * 24 } as const;

/** Whether `next` keeps backups at least as often and as long as each rule of `previous`. */
export function coversRetention(next: Retention, previous: Retention): boolean {
  if (next === keepAll) return true;
  return previous.every((old) =>
    next.some(({ unit, count }) =>
      unit === "l" || old.unit === "l"
        ? unit === old.unit && count >= old.count
        : hoursByUnit[unit] <= hoursByUnit[old.unit] && count * hoursByUnit[unit] >= old.count * hoursByUnit[old.unit],
    ),
  );
}

/**
 * Returns the backups that the retention policy keeps. A rule such as `7d` keeps the newest backup from each of the
 * last 7 days that have a backup. Periods without a backup are skipped, so that an outage or a clock jump cannot make
 * old backups expire.
 */
export function selectRetainedBackups<Backup extends { readonly time: Instant }>(
  backups: readonly Backup[],
  retention: Retention,
): ReadonlySet<Backup> {
  const backupsNewestFirst = backups.toSorted((left, right) => right.time - left.time);
  return new Set(
    retention.flatMap(({ unit, count }) => {
      const backupsByPeriod = Map.groupBy(backupsNewestFirst, ({ time }, position) =>
        periodFunctionsByUnit[unit](time, position),
      );
      return [...backupsByPeriod.values()].slice(0, count).flatMap((inPeriod) => inPeriod.slice(0, 1));
    }),
  );
}

/**
 * A rule such as `7d` also keeps the 7 newest scheduled backups. A wrong clock can date two daily backups on the same
 * day, and the daily rule alone would keep only one of them.
 */
export function selectRecentScheduled<Backup extends { readonly time: Instant; readonly isScheduled?: true }>(
  backups: readonly Backup[],
  retention: Retention,
): ReadonlySet<Backup> {
  const count = retention.find(({ unit }) => unit === "d")?.count ?? 0;
  const scheduled = backups.filter(({ isScheduled }) => isScheduled);
  return selectRetainedBackups(scheduled, [{ unit: "l", count }]);
}

/** The minimum ages at which a retention policy may remove a backup. */
const minAgeMs = { scheduled: dayMs, manual: 14 * dayMs } as const;

/**
 * Whether the backup is kept regardless of the retention policy. A newer backup may contain the result of a mistake, so
 * it must not replace the previous backup before anyone could notice that mistake. Users make manual backups before
 * risky changes, so these backups are kept for longer.
 */
export function isProtected(backup: { readonly time: Instant; readonly isScheduled?: true }, now: Instant): boolean {
  return now - backup.time < minAgeMs[backup.isScheduled === true ? "scheduled" : "manual"];
}
