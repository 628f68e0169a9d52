import { backoffDelay } from "../../../base/backoff.ts";
import { type Instant, nanosPerMs } from "../../../base/clock.ts";
import { times } from "../../../base/limit.ts";
import { type BackOff, parseBackOff } from "../../../model/labels/service.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";
import type { Task, TaskRestart } from "../../../model/task/task.ts";

export interface NextRestart {
  readonly delayMs: number;
  /** For the successor's row: absent after an end that was no failure. */
  readonly restart?: TaskRestart;
}

/**
 * How long the successor of a task that ended by itself waits. Failures in a row double the policy's delay up to a
 * limit. The count begins anew after a task that ran for a stable time, ended well or had another spec. It is kept in
 * the rows, so that it outlives both the history and the leader. A policy that gives up after a number of attempts
 * within a window keeps its own delay: with longer ones it would never give up.
 */
export function nextRestart(ended: Task, service: Service | undefined): NextRestart {
  const delayMs = restartDelayMs(ended);
  const { state, error, message } = ended.status;
  if (state !== "failed" && state !== "rejected") return { delayMs };
  const backOff = service === undefined ? parseBackOff({}) : getServiceSettings(service.spec).backOff;
  const isFresh = wasStable(ended, backOff) || ended.specVersion !== service?.specVersion;
  const attempt = (isFresh ? 0 : (ended.restart?.attempt ?? 0)) + 1;
  const restart = { attempt, error: (error ?? message).slice(0, errorLengthMax) };
  const { MaxAttempts = 0, Window = 0 } = ended.spec.RestartPolicy ?? {};
  const isBounded = MaxAttempts > 0 && Window > 0;
  return { delayMs: backOff.isOn && !isBounded ? lengthened(delayMs, attempt, backOff) : delayMs, restart };
}

const errorLengthMax = 256;

/** The delay after several failures. The limit never makes it shorter than the policy's own delay. */
function lengthened(delayMs: number, attempt: number, { maxDelayMs }: BackOff): number {
  return Math.max(delayMs, backoffDelay({ first: delayMs, max: maxDelayMs }, Math.min(attempt - 1, doublingsMax)));
}

/** Enough to take one nanosecond beyond any limit. From 1,024 on the factor is infinite, and zero times that is NaN. */
const doublingsMax = 64;

/** The task's `startAfter`. Older versions could store NaN there, which JSON turns into null: such a task is due. */
export function startAfterOf({ startAfter }: Task): Instant | undefined {
  return startAfter === undefined || Number.isFinite(startAfter) ? startAfter : 0;
}

function wasStable({ status, spec }: Task, { stableAfterMs }: BackOff): boolean {
  if (status.runningAt === undefined) return false;
  const window = (spec.RestartPolicy?.Window ?? 0) / nanosPerMs;
  const enough = stableAfterMs ?? (window > 0 ? window : times.stableAfterMs);
  return status.timestamp - status.runningAt >= enough;
}

/** The policy's delay in milliseconds. */
function restartDelayMs(task: Task): number {
  const delay = task.spec.RestartPolicy?.Delay;
  return delay === undefined ? times.restartDelayMs : delay / nanosPerMs;
}
