import type * as answer from "../../../model/api/responses.ts";
import type { Service } from "../../../model/service/service.ts";
import { getAutomaticRollback } from "../../../model/service/update-failure.ts";

/**
 * Returns the update status for a `docker` command that waits for an update. That command exits with code 0 after a
 * rollback, and with code 1 if the update pauses, which is Swarm's default. Skein's default rollback must not turn a
 * failed pipeline green, so the command sees a paused update. An explicit `rollback` behaves as in Swarm.
 */
export function toProgressStatus(service: Service, status: answer.UpdateStatus): answer.UpdateStatus {
  const rollback = getAutomaticRollback(service);
  if (!["rollback_started", "rollback_completed"].includes(status.State)) return status;
  if (rollback === undefined || rollback.at !== service.updateStatus?.startedAt) return status;
  const failed = service.revisions?.find(({ number }) => number === rollback.revision);
  return failed?.spec.UpdateConfig?.FailureAction === undefined ? { ...status, State: "paused" } : status;
}
