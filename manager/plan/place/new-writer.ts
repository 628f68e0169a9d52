import { isGlobal } from "../../../model/cluster/replica.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { isDataShareable } from "../../../model/labels/volume-sharing.ts";
import { getServingService, isReplica } from "../../../model/release/hold.ts";
import { mountsData } from "../../../model/service/mount-kind.ts";
import { replacesLostTask } from "../../../model/task/origin.ts";
import { isAttempt, type Task } from "../../../model/task/task.ts";
import type { Draft } from "../../store/draft.ts";

/**
 * Whether the task must avoid the nodes of the previous version, which would start it next to another writer. This
 * applies only to the first task of a replica. Restarts, rollbacks and scheduled jobs continue as before the upgrade.
 */
export function isNewWriter(draft: Draft, task: Task): boolean {
  if (!draft.has("node", "version", "older") || !isReplica(task) || isAttempt(task) || replacesLostTask(task))
    return false;
  const service = draft.service(task.serviceId);
  if (service === undefined || service.runs !== undefined || draft.replica(service.id, task.slot) !== undefined)
    return false;
  const revision = draft.stack(service.spec.Labels[stackLabel] ?? "")?.revisions.at(-1);
  const isRollback = revision?.kind === "rollback" && revision.finishedAt === undefined;
  if (isRollback || service.updateStatus?.state.startsWith("rollback") === true) return false;
  if (isGlobal(service.spec) || service.attachedTo !== undefined) return false;
  return mountsData(task.spec) && !isDataShareable(getServingService(service).spec);
}
