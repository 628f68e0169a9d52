import type { Instant } from "../../base/clock.ts";
import type { CheckName, Checks } from "../labels/checks.ts";
import { parseChecks } from "../labels/checks.ts";
import { getServiceSettings } from "../labels/settings.ts";
import { getRequestedService } from "../release/hold.ts";
import type { Service } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { canStay, isSame } from "../service/spec-equality.ts";
import { isCommand } from "./role.ts";
import type { Task } from "./task.ts";

/*
 * The results of a task's `ready` and `primary` checks. A worker includes the first results in the report that makes the
 * task `running`, so a running task lacks a result only in these cases:
 *
 * - The task has no such check (see `getTaskChecks`).
 * - The label has just been added, and the first probe has not finished.
 *
 * A task without a result is ready, as it was before checks existed, and is not the primary.
 */

export interface CheckResult {
  readonly isPassing: boolean;
  /** The reason for a failure, as one line of printable text. Empty while the check passes. */
  readonly output: string;
  /**
   * Set if the check was added or changed while the task got traffic, and has not passed since. The labels reach all
   * tasks at once, so a typing error would otherwise take the whole service offline.
   */
  readonly keepsTraffic?: boolean;
}

export interface CheckStatus extends CheckResult {
  /** The leader's time at the first report with this value of `isPassing`. */
  readonly since: Instant;
}

export type CheckResults = { readonly [Name in CheckName]?: CheckResult };
export type CheckStatuses = { readonly [Name in CheckName]?: CheckStatus };

/** Whether the last report says that the task fails its `ready` check. */
export function failsReadyCheck({ status }: Pick<Task, "status">): boolean {
  return status.checks?.ready?.isPassing === false;
}

/**
 * Whether the `ready` check in a task's status or report takes the task out of load balancing. No other task can do the
 * work of a primary, so cutting it off would turn a partial fault, such as a lack of connection slots, into an outage.
 */
export function withholdsTraffic(checks: CheckResults | undefined): boolean {
  return checks?.ready?.isPassing === false && checks.ready.keepsTraffic !== true && checks.primary?.isPassing !== true;
}

/** A worker reports a health check that fails after its first success in place of the `ready` check. */
export const healthRecheckFailure: CheckResult = {
  isPassing: false,
  output: "it passed at first, and then failed",
  keepsTraffic: true,
};

/** Replaces `healthRecheckFailure` from the third failure, which is the default of Docker's `retries`. */
export const repeatedRecheckFailure: CheckResult = {
  ...healthRecheckFailure,
  output: "it passed at first, and has since failed at least three times",
};

export function failsHealthRecheck({ status }: Pick<Task, "status">): boolean {
  const output = status.checks?.ready?.output;
  return output === healthRecheckFailure.output || output === repeatedRecheckFailure.output;
}

/** Names the check that makes the task unready. */
export function getUnreadyCheckName(task: Pick<Task, "status">): string {
  return failsHealthRecheck(task) ? "health check" : "ready check";
}

/** Returns undefined unless the task fails its `ready` check. */
export function describeUnready({ status }: Pick<Task, "status">): string | undefined {
  return failsReadyCheck({ status })
    ? `${getUnreadyCheckName({ status })} fails: ${status.checks?.ready?.output}`
    : undefined;
}

/** Whether the last report says that the task passes its `primary` check. The task's node may be down by now. */
export function passesPrimaryCheck({ status }: Pick<Task, "status">): boolean {
  return status.checks?.primary?.isPassing === true;
}

/** Returns undefined if one of a service's running tasks passes the `primary` check, or if there is no such task. */
export function describeMissingPrimary(running: readonly Task[]): string | undefined {
  if (running.length === 0 || running.some(passesPrimaryCheck)) return undefined;
  const output = running.find(({ away }) => away === undefined)?.status.checks?.primary?.output;
  return `no task passes the primary check${output ? `: ${output}` : ""}`;
}

/**
 * Returns the checks that the task runs. Changed labels apply at once to the tasks that stay. A task that an update has
 * yet to replace keeps the checks of its own spec, because all old tasks could fail the new checks at the same time.
 */
export function getTaskChecks(service: Service, task: Task): Checks {
  if (isCommand(task)) return {};
  const { spec, specVersion, previousSpec } = getRequestedService(service);
  if (task.specVersion === specVersion || matches(task, spec)) return getServiceSettings(spec).checks;
  return previousSpec !== undefined && matches(task, previousSpec)
    ? getServiceSettings(previousSpec).checks
    : parseChecks(task.serviceLabels);
}

/** The networks must match too, because a check was authorized only for the networks of its own spec. */
function matches({ spec }: Task, { TaskTemplate, Networks }: ServiceSpec): boolean {
  const networks = (TaskTemplate.Networks?.length ?? 0) > 0 ? TaskTemplate.Networks : Networks;
  return canStay(spec, TaskTemplate) && isSame(spec.Networks, networks);
}

/** Whether the task got traffic before its `primary` check was added or changed, and no task has passed that check yet. */
export function awaitsFirstPrimary({ status }: Pick<Task, "status">): boolean {
  return status.checks?.primary?.keepsTraffic === true;
}
