import { type Instant, nanosPerMs } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { times } from "../../../model/shared/limit.ts";
import { exitedOnItsOwn, isAssigned, isAvailable } from "../../../model/task/task.ts";
import type { VolumeMove } from "../../../model/volume/move.ts";
import type { MoveSwitch } from "../../../model/volume/switch.ts";
import { listSlotReplicas } from "../../operations/replica.ts";

/* Decides whether a task has started on the target of a move. */

type StartState =
  /** `unneeded`: the replica is not supposed to run, for example because the service is stopped. */
  | { readonly kind: "unneeded" | "running" }
  /** `unplaced`: the scheduler rejects the target although the target is ready. */
  | { readonly kind: "failed" | "unplaced" | "starting"; readonly reason: string };

export function getStartState(view: View, service: Service, { slot, to }: Pick<MoveSwitch, "slot" | "to">): StartState {
  if (service.removedAt !== undefined || getServiceSettings(service.spec).isStopped) return { kind: "unneeded" };
  const tasks = listSlotReplicas(view, service, slot);
  const newTasks = tasks.filter(({ id }) => view.replica(service.id, slot)?.earlierTaskIds.includes(id) !== true);
  if (newTasks.some((task) => isAssigned(task) && task.nodeId !== to))
    return { kind: "failed", reason: "the replica has been switched to another copy" };
  if (newTasks.some(isAvailable)) return { kind: "running" };
  const failed = newTasks.find(exitedOnItsOwn);
  if (failed !== undefined) return { kind: "failed", reason: failed.status.error ?? "the task exited" };
  const newest = newTasks.at(-1);
  // Without a task history, only the replacement shows that a task has failed.
  if (newest?.restart !== undefined) return { kind: "failed", reason: newest.restart.error };
  if (newest === undefined ? tasks.at(-1)?.wasHeld !== true : newest.wasHeld && newest.status.runningAt !== undefined)
    return { kind: "unneeded" };
  const nodeState = view.node(to)?.status.state ?? "removed";
  if (nodeState !== "ready") return { kind: "starting", reason: `the node is ${nodeState}` };
  const reason = newest?.status.error ?? `the task is still ${newest?.status.state ?? "pending"}`;
  return { kind: newest !== undefined && isAssigned(newest) ? "starting" : "unplaced", reason };
}

/** After this time, a task that fails has probably been running, and its failure has another cause than the move. */
const returnRetryWindowMs = 3_600_000;

/** The delay before each retry of a failed return. */
export const returnDelaysMs: readonly number[] = [2_000, 60_000, 600_000];

type RetryableReturn = VolumeMove & Required<Pick<VolumeMove, "to" | "endedAt" | "retriesLeft">>;

/** Returns the service's last move if it is a failed return that the leader may start again. */
export function findRetryableReturn({ move }: Service, now: Instant): RetryableReturn | undefined {
  if (move?.state !== "failed") return undefined;
  const { to, endedAt = 0, retriesLeft = 0 } = move;
  const isRetryable = to !== undefined && retriesLeft > 0 && now < endedAt + returnRetryWindowMs;
  return isRetryable ? { ...move, to, endedAt, retriesLeft } : undefined;
}

/** Returns how long each state may last. A task that has been `running` for that long has started. */
export function getStartLimitsMs(service: Service): Readonly<Record<StartState["kind"], number>> {
  const { UpdateConfig, TaskTemplate } = getServingService(service).spec;
  const { Monitor = times.updateMonitorMs * nanosPerMs } = UpdateConfig ?? {};
  const { StartPeriod = 0 } = TaskTemplate.ContainerSpec.Healthcheck ?? {};
  return {
    unneeded: 0,
    failed: 0,
    running: Math.min(Monitor / nanosPerMs, 60_000),
    unplaced: 30_000,
    starting: 10 * 60_000 + StartPeriod / nanosPerMs,
  };
}
