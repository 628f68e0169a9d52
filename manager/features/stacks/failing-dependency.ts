import type { Instant } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getMonitorMs } from "../../../model/service/monitor-period.ts";
import { type PlannedService, rollsBackOnFailure } from "../../../model/stack/stack.ts";
import { getUnreadyCheckName, healthRecheckFailure } from "../../../model/task/checks.ts";
import type { Failed } from "../../plan/rollout/health.ts";
import { type Deploy, findPrevious, listDeploys, listRecordedServices } from "./history.ts";
import type { CheckedTarget } from "./target.ts";

/*
 * A dependent is updated during its dependency's monitor period. If the dependency's new task then fails its check, the
 * traffic returns to the old task, which may lack what the new dependent needs. So the deploy cannot wait as long as usual.
 */

export interface FailingDependency {
  readonly name: string;
  /** When the check has failed for too long to be a short disturbance. */
  readonly failsAt: Instant;
  readonly failure: Failed;
}

/** The extra time for a slow health check that has failed fewer than three times. A check that hangs takes even longer. */
const slowCheckMs = 15_000;

/** Returns a service that has passed its check for its dependents, and whose old version now serves them again. */
export function findFailingDependency(
  view: View,
  deploy: Deploy,
  written: readonly CheckedTarget[],
): FailingDependency | undefined {
  const { revision } = deploy;
  for (const { entry, service, health } of written) {
    const task = health.kind === "starting" ? health.bypassedTask : undefined;
    const check = task?.status.checks?.ready;
    if (task === undefined || check === undefined) continue;
    const hasDependent = written.some(({ entry: { dependsOn } }) => dependsOn.includes(entry.name));
    if (!hasDependent || !rollsBackOnFailure(revision, service.spec) || !changesOthers(view, deploy, entry)) continue;
    const retryMs = check.output === healthRecheckFailure.output ? slowCheckMs : 0;
    const waitMs = getMonitorMs(service.spec.UpdateConfig) + retryMs;
    const message =
      `the ${getUnreadyCheckName(task)} still fails after ${waitMs / 1_000}s: ${check.output}; ` +
      "if the application needs more time, raise deploy.update_config.monitor";
    const failure = { kind: "failed", cause: "task", message, taskId: task.id } as const;
    // A new leader resets `stepAt`, which gives the node time to report that the check passes again.
    return { name: entry.name, failsAt: Math.max(check.since, revision.stepAt) + waitMs, failure };
  }
  return undefined;
}

/** Whether a rollback would change other services. A superseded deploy may have updated them, even if this one has not. */
function changesOthers(view: View, deploy: Deploy, { name }: PlannedService): boolean {
  const target = findPrevious(deploy, listDeploys(view, deploy.stack));
  if (target === undefined) return false;
  const specIds = new Set(listRecordedServices(target.plan).map(({ specId }) => specId));
  return deploy.plan.services.some((other) => other.name !== name && !specIds.has(other.specId));
}
