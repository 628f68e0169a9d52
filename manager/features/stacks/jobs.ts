import type { Instant } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { parseSchedule } from "../../../model/labels/schedule.ts";
import { type ConfiguredService, isJob } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isDesiredAlive } from "../../../model/task/task.ts";
import { listDeploys } from "./history.ts";

/* Compose files run migrations as jobs. As with a release command, a rollback skips such a job, and a deploy waits for it. */

/** A job has no timeout of its own, and must not block its fix forever. */
export const migrationJobMs = 600_000;

export function runsOnDeploy(spec: ServiceSpec): boolean {
  return isJob(spec) && parseSchedule(spec.Labels) === undefined;
}

export function describeSkippedJob(name: string, verb: "start" | "update --force"): string {
  return `the rollback restores job ${name} without running it. If the old version needs the job, run: skein service ${verb} ${name}`;
}

/** If the service is a running job that other services depend on, returns the time until which a revision waits for it. */
export function findMigrationDeadline(view: View, stack: string, { id, spec }: ConfiguredService): Instant | undefined {
  if (!runsOnDeploy(spec)) return undefined;
  const task = [...view.tasksOfService(id)].find(
    (each) => each.role.kind !== "run" && isDesiredAlive(each) && each.status.state === "running",
  );
  const entries = listDeploys(view, stack).flatMap(({ plan }) => plan.services);
  if (task === undefined || !entries.some(({ dependsOn }) => dependsOn.includes(spec.Name))) return undefined;
  return (task.status.runningAt ?? task.status.timestamp) + migrationJobMs;
}
