import type { Instant } from "../../../base/clock.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import { longestPauseMs, type StandbyPolicy } from "../../../model/labels/features/standby.ts";
import { getStandbyState } from "../../../model/volume/copy-state.ts";
import type { PauseOverrun, Standby } from "../../../model/volume/standby.ts";
import type { RefreshResult } from "../../volume/standby-transitions.ts";

/* Decides whether a refresh may pause the task, and how often refreshes run. */

/** Over time, pauses take at most 2% of the time. */
const intervalPerPause = 50;
/** This allowance prevents a single long pause from delaying the next refresh. */
const allowedPauseDebtMs = 3_000;
/** A failed refresh is retried after at most this time, so that a long interval does not prolong a brief fault. */
export const maxRetryMs = 30_000;
/** The task starts again after a restore, and a refresh fails if that happens during its capture. */
const restoreRetry = { delayMs: 2_000, withinMs: 30_000 } as const;
/** A short peak of load causes an overrun too, so the first retries come soon, and no retry waits for hours. */
const overrunRetry = { factor: 4, maxMs: 1_800_000 } as const;
/** After a pause has failed, the source's estimate must be below this fraction of `max-pause`. */
const marginAfterFailure = 0.8;
/** An interval is reported if it exceeds the requested interval by both this factor and this time. */
const longInterval = { factor: 2, ms: 30_000 } as const;

/** Whether the last refresh failed before it had replaced the copy, and not in the checks of the task that follow. */
export function hasFailedToCopy({ error, capturedAt, attemptedAt = 0 }: Standby): boolean {
  return error !== undefined && (capturedAt === undefined || capturedAt < attemptedAt);
}

/** Returns the standby's overrun, unless the user has since raised `max-pause` or selected the live mode. */
export function findOverrun({ mode, maxPauseMs }: StandbyPolicy, { overrun }: Standby): PauseOverrun | undefined {
  return mode === "pause" && overrun !== undefined && maxPauseMs <= overrun.maxPauseMs ? overrun : undefined;
}

/** Returns an overrun if a pause that the source expects to take `expectedMs` must not start. */
export function predictOverrun(policy: StandbyPolicy, standby: Standby, expectedMs: number): PauseOverrun | undefined {
  const { maxPauseMs } = policy;
  const { failedPauses = 0, skips = 0 } = findOverrun(policy, standby) ?? {};
  const limitMs = failedPauses === 0 ? maxPauseMs : maxPauseMs * marginAfterFailure;
  if (expectedMs <= limitMs) return undefined;
  return { maxPauseMs, neededMs: Math.max(expectedMs, maxPauseMs), failedPauses, skips: skips + 1 };
}

/** Returns the overrun after a pause has reached `max-pause`. */
export function countFailedPause(policy: StandbyPolicy, standby: Standby): PauseOverrun {
  const { maxPauseMs } = policy;
  return { maxPauseMs, neededMs: maxPauseMs, failedPauses: (findOverrun(policy, standby)?.failedPauses ?? 0) + 1 };
}

export function describeOverrun({ maxPauseMs, neededMs }: PauseOverrun): string {
  const needed = `${neededMs > maxPauseMs ? "about" : "more than"} ${formatWaitTime(neededMs)}`;
  const cause = `a refresh needs a pause of ${needed}, which exceeds skein.standby.max-pause (${formatWaitTime(maxPauseMs)})`;
  // The next estimate may be higher, so a limit just above this estimate would fail again.
  const suggestedMs = Math.min(2 * Math.ceil(neededMs / 1_000) * 1_000, longestPauseMs);
  const raise = suggestedMs > neededMs ? `raise that limit to ${formatWaitTime(suggestedMs)}, ` : "";
  return `${cause}: ${raise}back up dumps with skein.backup.command instead, run the database as members that replicate, or move Docker's volumes to XFS or btrfs if they are on ext4; for files that need no common moment, set skein.standby.mode=live`;
}

/** Returns the last refresh's error, without a limit and choices that no longer apply. */
export function describeLastError(policy: StandbyPolicy | undefined, standby: Standby): string | undefined {
  const { error, overrun } = standby;
  if (policy === undefined || overrun === undefined || findOverrun(policy, standby) !== undefined) return error;
  return error === describeOverrun(overrun) ? "the first refresh with the new settings has not finished yet" : error;
}

/** Returns the time from the start of the last refresh to the start of the next. */
export function getRefreshDelayMs(policy: StandbyPolicy, standby: Standby): number {
  const { attemptedAt = 0, restoredAt } = standby;
  const followsRestore = restoredAt !== undefined && Math.abs(attemptedAt - restoredAt) < restoreRetry.withinMs;
  const retryMs = followsRestore ? restoreRetry.delayMs : Math.min(policy.intervalMs, maxRetryMs);
  const delayMs =
    !hasFailedToCopy(standby) && getStandbyState(standby) !== "missing" && restoredAt === undefined
      ? policy.intervalMs
      : retryMs;
  return Math.max(delayMs, getPauseDelayMs(policy, standby), getOverrunDelayMs(findOverrun(policy, standby)));
}

function getPauseDelayMs({ mode }: StandbyPolicy, { pauseDebtMs = 0 }: Standby): number {
  return mode === "live" ? 0 : intervalPerPause * (pauseDebtMs - allowedPauseDebtMs);
}

/**
 * Skipped and aborted pauses share one backoff. A rehearsal reads as much as a pause, so the delay grows until the attempts
 * take the same share of the time as pauses.
 */
function getOverrunDelayMs(overrun: PauseOverrun | undefined): number {
  if (overrun === undefined) return 0;
  const { neededMs, failedPauses, skips = 0 } = overrun;
  const backoffMs = maxRetryMs * overrunRetry.factor ** (Math.max(1, failedPauses + skips) - 1);
  return Math.min(backoffMs, intervalPerPause * neededMs, overrunRetry.maxMs);
}

/** Returns the standby's `pauseDebtMs` after a refresh. */
export function getPauseDebtMs(previous: Standby, { attemptedAt, pausedMs }: RefreshResult): number {
  const elapsedMs = Math.max(0, attemptedAt - (previous.attemptedAt ?? attemptedAt));
  return Math.max(0, (previous.pauseDebtMs ?? 0) - Math.floor(elapsedMs / intervalPerPause)) + pausedMs;
}

/** One slow refresh does not count, and neither do the first two, each of which fills a buffer. */
export function getUsualDurationMs({ durationsMs = [] }: Standby): number {
  return durationsMs.length < 3 ? 0 : Math.min(...durationsMs.slice(-2));
}

export interface Slowdown {
  /** The copy's age just before the next refresh replaces it, or its age now if that is greater. */
  readonly maxLossMs: number;
  readonly description: string;
}

function isMuchLonger(ms: number, intervalMs: number): boolean {
  return ms >= Math.max(intervalMs * longInterval.factor, intervalMs + longInterval.ms);
}

function formatMinutes(ms: number): string {
  const minutes = Math.ceil(ms / 60_000);
  return `${minutes} minute${minutes === 1 ? "" : "s"}`;
}

/** Returns undefined unless the refreshes succeed, but much less often than the policy requests. */
export function findSlowdown(policy: StandbyPolicy, standby: Standby, now: Instant): Slowdown | undefined {
  if (standby.capturedAt === undefined || hasFailedToCopy(standby)) return undefined;
  const [pauseDelayMs, durationMs] = [getPauseDelayMs(policy, standby), getUsualDurationMs(standby)];
  const intervalMs = Math.max(pauseDelayMs, durationMs);
  // With a single threshold, the alert would begin and end with each slightly longer or shorter pause.
  const isStillSlow = standby.missedIntervalMs === policy.intervalMs && intervalMs > policy.intervalMs;
  if (!isStillSlow && !isMuchLonger(intervalMs, policy.intervalMs)) return undefined;
  const maxLossMs = Math.max(intervalMs + durationMs, now - standby.capturedAt);
  const loss = `a failover can lose up to ${formatMinutes(maxLossMs)} of writes`;
  const cause =
    pauseDelayMs >= durationMs
      ? "because pauses may take only 2% of the time: raise skein.standby, run the database as members that replicate, or move Docker's volumes to XFS or btrfs if they are on ext4"
      : "because each refresh takes that long: use faster disks or a faster network, or raise skein.standby";
  const intervals = `every ${formatWaitTime(intervalMs)} instead of every ${formatWaitTime(policy.intervalMs)}`;
  return { maxLossMs, description: `${loss}; refreshes are less frequent than requested, ${intervals}, ${cause}` };
}

/** Returns the fields of the standby that carry its schedule from one refresh to the next. */
export function getScheduleState(
  policy: StandbyPolicy,
  previous: Standby,
  result: RefreshResult,
): Pick<RefreshResult, "pauseDebtMs" | "missedIntervalMs" | "slowSince"> {
  const pauseDebtMs = getPauseDebtMs(previous, result);
  if (result.capturedAt === undefined) return { pauseDebtMs };
  if (findSlowdown(policy, { ...previous, ...result, pauseDebtMs }, result.capturedAt) === undefined)
    return { pauseDebtMs, missedIntervalMs: 0, slowSince: 0 };
  return { pauseDebtMs, missedIntervalMs: policy.intervalMs, slowSince: previous.slowSince || result.attemptedAt };
}

/** Like `findSlowdown`, but also reports a single refresh that is late or has failed, which alerts only at `max-age`. */
export function findLag(policy: StandbyPolicy, standby: Standby, now: Instant): Slowdown | undefined {
  const ageMs = now - (standby.capturedAt ?? now);
  const slowdown = findSlowdown(policy, standby, now);
  const usualMs = Math.max(policy.intervalMs, getUsualDurationMs(standby));
  if (slowdown !== undefined || !isMuchLonger(ageMs, usualMs)) return slowdown;
  const cause = hasFailedToCopy(standby) ? "the last refresh has failed" : "the next refresh has not finished yet";
  return {
    maxLossMs: ageMs,
    description: `a failover would lose up to ${formatMinutes(ageMs)} of writes, because ${cause}`,
  };
}
