import type { Instant } from "../../base/clock.ts";
import { rebalanceLabel } from "../labels/service.ts";
import { getServiceSettings } from "../labels/settings.ts";
import { getUpdateOperation } from "../operation/operation.ts";
import { overlap } from "../operation/overlap.ts";
import { getServingService, isHeld } from "../release/hold.ts";
import type { NodeId } from "../shared/id.ts";
import type { Task } from "../task/task.ts";
import { writesFiles } from "./mount-kind.ts";
import { getMode, type Service } from "./service.ts";

/** A task that should move to another node. */
export interface Move {
  readonly task: Task;
  readonly from: NodeId;
  readonly to: NodeId;
}

/**
 * The status of a service's current or most recent rebalance. The list of tasks that still have to move is not stored.
 */
export interface RebalanceStatus {
  readonly state: "running" | "completed" | "stopped";
  readonly startedAt: Instant;
  readonly endedAt?: Instant;
  readonly message: string;
  /** Set if the rebalance was started by the planner instead of a user. */
  readonly auto?: true;
}

/**
 * Whether the planner may spread replicas that all run on one node, without being asked. A replica must have neither
 * data that would stay behind, nor an identity that two tasks cannot share, and must be allowed to run again.
 */
export function isSpreadByDefault(service: Service): boolean {
  const { spec } = getServingService(service);
  const { ContainerSpec, RestartPolicy } = spec.TaskTemplate;
  return (
    spec.Labels[rebalanceLabel] === undefined &&
    getServiceSettings(spec).onLost.kind === "replace" &&
    RestartPolicy?.Condition !== "none" &&
    !writesFiles(spec.TaskTemplate) &&
    !JSON.stringify(ContainerSpec).includes(".Task.Slot") &&
    getRebalanceBlockedReason(service) === undefined
  );
}

/** Returns the reason the service cannot be rebalanced now, or undefined if it can. */
export function getRebalanceBlockedReason(service: Service): string | undefined {
  if (getMode(service.spec.Mode).kind !== "replicated") return "is not replicated";
  const settings = getServiceSettings(service.spec);
  if (settings.isStopped) return "is stopped";
  if (settings.onLost.kind === "fence")
    return "never runs two tasks of a replica at the same time (skein.on-lost=fence)";
  const { affinity } = settings;
  if ((affinity?.prefers.length ?? 0) > 0 || affinity?.byReserved === true) {
    return "uses custom node ranking (skein.prefer, skein.rank)";
  }
  // A paused update counts too. Moved tasks are recreated with the new spec, so rebalancing would in effect resume the
  // update. Moves, backups and restores need no check, because they apply only to services with local volumes.
  const update = getUpdateOperation(service);
  if (update === undefined || overlap.rebalance[update.kind] !== "reject") return undefined;
  if (isHeld(service)) return "has a held update";
  return update.kind === "update" ? "is being updated" : "has a paused update";
}
