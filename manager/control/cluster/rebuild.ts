import { isStopped } from "../../../model/labels/stopped.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { isLive } from "../../../model/task/task.ts";
import type { Draft } from "../../store/draft.ts";
import { getCluster } from "../check.ts";
import type { Context } from "../context.ts";
import { stopService } from "../service/stop.ts";

/** Stops the services of a restored state before any task starts. In a drill, they would send mail and take payments. */
export function beginRebuild(draft: Draft, nodeIds: readonly NodeId[], context: Context): void {
  const serviceIds = [...draft.services()]
    .filter(({ spec, removedAt, attachedTo }) => (removedAt ?? attachedTo) === undefined && !isStopped(spec))
    // A finished job would run again when it is started. A global job would run on the new nodes.
    .filter(({ id, spec }) => spec.Mode.ReplicatedJob === undefined || [...draft.tasksOfService(id)].some(isLive))
    .map(({ id }) => id);
  for (const id of serviceIds) stopService(draft, { kind: "stopService", id, stopped: true, withStack: true }, context);
  draft.put("cluster", { ...getCluster(draft), rebuild: { serviceIds, nodeIds } });
}

export function startRebuiltServices(draft: Draft, context: Context): void {
  for (const id of getCluster(draft).rebuild?.serviceIds ?? []) {
    const service = draft.service(id);
    if (service !== undefined && service.removedAt === undefined)
      stopService(draft, { kind: "stopService", id, stopped: false }, context);
  }
}
