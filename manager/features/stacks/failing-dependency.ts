import type { Instant } from "../../../base/clock.ts";
import { getMonitorMs } from "../../../model/service/monitor-period.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { type PlannedService, rollsBackOnFailure, type StackRevision } from "../../../model/stack/stack.ts";
import { getUnreadyCheckName } from "../../../model/task/checks.ts";
import type { Failed, Health } from "../../plan/rollout/health.ts";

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

interface WrittenService {
  readonly entry: PlannedService;
  readonly service: ConfiguredService;
  readonly health: Health;
}

/** Returns a service whose old version serves a dependent that the deploy has already updated. */
export function findFailingDependency(
  revision: StackRevision,
  written: readonly WrittenService[],
): FailingDependency | undefined {
  for (const { entry, service, health } of written) {
    const task = health.kind === "starting" ? health.bypassedTask : undefined;
    const check = task?.status.checks?.ready;
    // Without a rollback, an early end would not help the dependents.
    if (task === undefined || check === undefined || !rollsBackOnFailure(revision, service.spec)) continue;
    const dependent = written.find(
      ({ entry: { dependsOn, effect } }) => dependsOn.includes(entry.name) && ["create", "restart"].includes(effect),
    );
    if (dependent === undefined) continue;
    const monitorMs = getMonitorMs(service.spec.UpdateConfig);
    const message =
      `the ${getUnreadyCheckName(task)} has failed for ${monitorMs / 1_000}s (${check.output}), so the new ${dependent.entry.name} was reaching the old version; ` +
      "if such a failure is normal after a start, raise deploy.update_config.monitor";
    const failure = { kind: "failed", cause: "task", message, taskId: task.id } as const;
    // A new leader resets `stepAt`, which gives the node time to report that the check passes again.
    return { name: entry.name, failsAt: Math.max(check.since, revision.stepAt) + monitorMs, failure };
  }
  return undefined;
}
