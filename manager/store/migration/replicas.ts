import { omit } from "../../../base/collections.ts";
import { createReplica, isGlobal } from "../../../model/cluster/replica.ts";
import { getServingService, isReplica } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { compareByAge, type Task } from "../../../model/task/task.ts";
import { hasDataMounts } from "../../../model/volume/data-mount.ts";
import { expandMounts, followsVolumes, getNextTask, getTemplateNode, inferCopies } from "../../volume/copies.ts";
import { applyCopyEvent } from "../../volume/transitions.ts";
import type { Draft } from "../draft.ts";
import type { StateMigration } from "./migration.ts";

type OldService = Service & {
  /** The last node of each slot, which was saved when the slot's tasks were deleted. */
  readonly homes?: Readonly<Record<string, NodeId>>;
};

type OldTask = Task & {
  /** The node that received the slot's data after this task. */
  readonly movedTo?: NodeId;
  readonly status: { readonly anonymousVolumes?: readonly string[] };
};

/** Gives each slot with named volumes or host paths its row. Workers report the anonymous volumes of running tasks. */
export const migrateReplicas: StateMigration = (draft, now) => {
  for (const service of [...draft.services()] as readonly OldService[]) {
    const tasks = draft.tasksOfService(service.id).toSorted(compareByAge) as readonly OldTask[];
    try {
      storeReplicas(draft, service, tasks, now);
    } catch {
      continue; // The spec is invalid, so the planner quarantines the service.
    }
    if (service.homes !== undefined) draft.put("service", omit(service, ["homes"]));
    for (const task of tasks)
      if ((task.movedTo ?? task.status.anonymousVolumes) !== undefined)
        draft.put("task", { ...omit(task, ["movedTo"]), status: omit(task.status, ["anonymousVolumes"]) });
  }
};

function storeReplicas(draft: Draft, service: OldService, tasks: readonly OldTask[], now: number): void {
  const homes = new Map(Object.entries(service.homes ?? {}).map(([slot, nodeId]) => [Number(slot), nodeId]));
  for (const task of tasks) {
    const nodeId = task.movedTo ?? (task.status.runningAt === undefined ? task.homeId : task.nodeId);
    if (nodeId !== undefined && !isGlobal(service.spec) && isReplica(task) && hasDataMounts(task))
      homes.set(task.slot, nodeId);
  }
  for (const [slot, nodeId] of homes) {
    if (draft.replica(service.id, slot) !== undefined) continue;
    const [next, node] = [getNextTask(getServingService(service), slot), draft.node(nodeId)];
    draft.put("replica", {
      ...createReplica({ serviceId: service.id, slot, nodeId }, now),
      mounts: expandMounts(next, getTemplateNode(nodeId, node)),
      earlierTaskIds: tasks.filter((task) => task.slot === slot && task.movedTo !== undefined).map(({ id }) => id),
    });
    if (node === undefined || !followsVolumes(service)) continue;
    // A node that has reported its volumes has not listed host paths.
    const isUnreported = (name: string): boolean => name.startsWith("/") || draft.volumeReport(nodeId) === undefined;
    for (const copy of inferCopies(draft, next, { node, now }))
      if (isUnreported(copy.name)) applyCopyEvent(draft, copy, { kind: "record" });
  }
}
