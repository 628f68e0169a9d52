import type { Instant } from "../../base/clock.ts";

/*
 * A leader cannot distinguish a clock that is years ahead from a boot after years without power. It therefore follows
 * the clock, but records each jump, and the skipped time counts toward deletions only after the clock has run for a day.
 */

/** A forward jump of the leader's clock, or the time between the last stored change and a new leader's start. */
export interface ClockJump {
  /** The time right after the jump. */
  readonly at: Instant;
  readonly byMs: number;
}

/** Oldest first. */
type JumpHistory = { readonly clockJumps?: readonly ClockJump[] | undefined } | undefined;

const clockConfirmationMs = 24 * 3_600_000;

/**
 * Returns the time at which an object may be deleted. Use it for every deadline that deletes something. `since` is the
 * start of the retention period, if it is known. Earlier jumps then have no effect.
 */
export function getDeletionTime(cluster: JumpHistory, deadline: Instant, since: Instant = 0): Instant {
  let time = deadline;
  for (const { at, byMs } of cluster?.clockJumps ?? [])
    if (since < at && time > at - byMs) time = Math.min(time + byMs, Math.max(time, at + clockConfirmationMs));
  return time;
}

/** Returns `now` without the unconfirmed jumps. Use it for a policy that has no deadline for each object. */
export function getConfirmedTime(cluster: JumpHistory, now: Instant): Instant {
  let time = now;
  // Each step removes a jump from `time`, so `time - at` is the time that has really passed since the next older jump.
  for (const { at, byMs } of cluster?.clockJumps?.toReversed() ?? []) if (time - at < clockConfirmationMs) time -= byMs;
  return time;
}

/**
 * Returns the time that `time` stands for if the clock was behind before each later jump. That is only one of two
 * possible readings, because the host may also have been off. Short jumps are usually reboots, and are ignored.
 */
export function getTimeIfClockWasBehind(cluster: JumpHistory, time: Instant): Instant {
  let corrected = time;
  for (const { at, byMs } of cluster?.clockJumps ?? [])
    if (byMs > clockConfirmationMs && corrected <= at - byMs) corrected += byMs;
  return corrected;
}
