import { backoffDelay } from "../../../base/backoff.ts";
import { type Instant, nanosPerMs } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import { type BackOff, parseBackOff } from "../../../model/labels/service.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";
import { times } from "../../../model/shared/limit.ts";
import { isStartFailure } from "../../../model/task/start-failure.ts";
import { failedOnFullDisk, type Task, type TaskRestart } from "../../../model/task/task.ts";

export interface NextRestart {
  readonly delayMs: number;
  /** The restart details to store in the replacement task. Absent if the task did not fail. */
  readonly restart?: TaskRestart;
}

/**
 * Returns the restart delay after a task exits. The delay starts at the restart policy's delay and doubles with each
 * consecutive failure, up to a limit. The failure count is reset if the previous task ran stably, exited successfully,
 * or had a different spec. The count is stored in each task, so it survives history pruning and leader changes.
 *
 * There is no backoff if the policy limits the number of attempts within a time window. With longer delays, the
 * attempts would be so far apart that their number would never reach that limit.
 *
 * A lower limit applies while the service is down, because a dependency may return at any moment. It does not apply to
 * a spec that has never started a container, such as one with a misspelled image. The lower limit also applies on a
 * full disk, because space may be freed at any moment. `siblings` are the slot's tasks.
 */
export function getNextRestart(
  ended: Task,
  service: Service | undefined,
  { siblings = [], isDown = false }: { readonly siblings?: readonly Task[]; readonly isDown?: boolean } = {},
): NextRestart {
  const delayMs = getRestartDelayMs(ended);
  const { state, error, message } = ended.status;
  if (state !== "failed" && state !== "rejected") return { delayMs };
  const backOff = service === undefined ? parseBackOff({}) : getServiceSettings(service.spec).backOff;
  const resetsAttempts =
    wasStable(ended, backOff, ended.status.timestamp) || ended.specVersion !== service?.specVersion;
  const attempt = (resetsAttempts ? 0 : (ended.restart?.attempt ?? 0)) + 1;
  const hasRun = [ended, ...siblings].some((task) => task.specVersion === ended.specVersion && provesStart(task));
  const failedOn = resetsAttempts ? undefined : ended.restart?.failedOn;
  const restart = {
    attempt,
    error: (error ?? message).slice(0, maxErrorLength),
    since: getOutageStart(ended),
    ...(isStartFailure(ended) && { ...(failedOn && { failedOn }), ...(hasRun && { hasRun }) }),
  };
  const maxDelayMs = (isDown && hasRun) || failedOnFullDisk(ended) ? backOff.outageDelayMs : backOff.maxDelayMs;
  const { MaxAttempts = 0, Window = 0 } = ended.spec.RestartPolicy ?? {};
  const hasAttemptWindow = MaxAttempts > 0 && Window > 0;
  return { delayMs: backOff.isOn && !hasAttemptWindow ? applyBackoff(delayMs, attempt, maxDelayMs) : delayMs, restart };
}

/** A task that leaves its node has not failed. Its replacement keeps the failure count, unless the task ran stably. */
export function getRestartAfterMove(moved: Task, service: Service, now: Instant): NextRestart {
  const { restart } = moved;
  const keepsCount = restart !== undefined && !wasStable(moved, getServiceSettings(service.spec).backOff, now);
  return { delayMs: 0, ...(keepsCount && { restart: omit(restart, ["failedOn", "since"]) }) };
}

/** A task that runs this long ends an outage of its service. */
const recoveryMs = 60_000;

/** The outage of a job lasts until a task completes, however long its tasks run. */
function getOutageStart({ status: { timestamp, runningAt = timestamp }, restart, jobIteration }: Task): Instant {
  const hasRecovered = jobIteration === undefined && timestamp - runningAt >= recoveryMs;
  return hasRecovered ? timestamp : (restart?.since ?? timestamp);
}

function provesStart(task: Task): boolean {
  const { status, restart } = task;
  return (
    status.runningAt !== undefined || restart?.hasRun === true || (status.state === "failed" && !isStartFailure(task))
  );
}

const maxErrorLength = 256;

/** Returns the delay after repeated failures. It is never shorter than the policy's own delay. */
function applyBackoff(delayMs: number, attempt: number, maxDelayMs: number): number {
  return Math.max(delayMs, backoffDelay({ first: delayMs, max: maxDelayMs }, Math.min(attempt - 1, maxDoublings)));
}

/**
 * The maximum exponent. This many doublings raise even a delay of one nanosecond above any maximum delay. The cap is
 * needed because 2 ** 1024 is Infinity, and a zero delay multiplied by Infinity is NaN.
 */
const maxDoublings = 64;

function wasStable({ status, spec }: Task, { stableAfterMs }: BackOff, endedAt: Instant): boolean {
  if (status.runningAt === undefined) return false;
  const window = (spec.RestartPolicy?.Window ?? 0) / nanosPerMs;
  const stableThresholdMs = stableAfterMs ?? (window > 0 ? window : times.stableAfterMs);
  return endedAt - status.runningAt >= stableThresholdMs;
}

/** The policy's delay in milliseconds. */
function getRestartDelayMs(task: Task): number {
  const delay = task.spec.RestartPolicy?.Delay;
  return delay === undefined ? times.restartDelayMs : delay / nanosPerMs;
}
