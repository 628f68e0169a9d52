import { type Instant, never } from "../../../base/clock.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import type { View } from "../../../model/cluster/view.ts";
import { listOperations } from "../../../model/operation/operation.ts";
import { findConflict, getBlocker } from "../../../model/operation/overlap.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { findMigrationDeadline, migrationJobMs } from "./jobs.ts";

/** Returns the work on a service that a revision must not interrupt. The planner handles operations on one replica. */
export function findEarlierWork(
  view: View,
  stack: string,
  service: ConfiguredService,
): { readonly reason: string; readonly until: Instant } | undefined {
  const { Name } = service.spec;
  const until = findMigrationDeadline(view, stack, service);
  if (until !== undefined) return { reason: `job ${Name}${formatHint(migrationJobMs, `stop ${Name}`)}`, until };
  // A takeover is the revision itself, because it rejects every other revision.
  const operations = listOperations(view, service).filter(
    ({ kind, slot }) => slot === undefined && kind !== "takeover",
  );
  const blocker = getBlocker(findConflict(view, operations, { kind: "deploy" }));
  if (blocker === undefined) return undefined;
  const task = [...view.tasksOfService(service.id)].find(
    ({ role, desiredState }) => role.kind === "release" && desiredState === "complete",
  );
  const hint = task?.role.kind !== "release" ? "" : formatHint(task.role.timeoutMs, `run --cancel ${task.id}`);
  return { reason: `${blocker.name} of ${Name}${hint}`, until: never };
}

function formatHint(limitMs: number, command: string): string {
  return ` from an earlier update (limit: ${formatWaitTime(limitMs)}). To stop it, run: skein service ${command}`;
}
