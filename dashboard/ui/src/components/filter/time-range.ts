import { parseDurationMs } from "../../../../../base/duration.ts";

/**
 * A time range as it appears in a page's URL. As with the CLI's `--since`, each end is a duration before now ("15m"),
 * an RFC 3339 time, or "" for no limit.
 */
export interface TimeRange {
  readonly since: string;
  readonly until: string;
}

/** A time range in milliseconds since the epoch. If `error` is not empty, the range is invalid and has no limits. */
export interface ResolvedRange {
  readonly since?: number | undefined;
  readonly until?: number | undefined;
  readonly error: string;
}

export function resolveTimeRange(range: TimeRange, now: number): ResolvedRange {
  const [since, until] = [parseTime(range.since, now), parseTime(range.until, now)];
  const invalidEnd = Number.isNaN(since) ? "since" : Number.isNaN(until) ? "until" : undefined;
  if (invalidEnd !== undefined) {
    const fix = "Use a time after 1970 such as 2026-01-02T13:00:00Z, or a duration such as 15m.";
    return { error: `Invalid value for "${invalidEnd}": ${range[invalidEnd]}. ${fix}` };
  }
  if (since !== undefined && until !== undefined && since > until)
    return { error: "The time range ends before it starts. Choose a later end or an earlier start." };
  return { since, until, error: "" };
}

/** Returns NaN if the text is invalid. */
function parseTime(text: string, now: number): number | undefined {
  if (text === "") return undefined;
  const time = /^\d{4}-/.test(text) ? Date.parse(text) : now - (parseDurationMs(text) ?? Number.NaN);
  return time > 0 ? time : Number.NaN;
}

export function isInRange(time: number, { since = 0, until = Number.POSITIVE_INFINITY }: ResolvedRange): boolean {
  return time >= since && time <= until;
}
