import { type Instant, never } from "../../../base/clock.ts";
import { getMinimum } from "../../../base/collections.ts";
import { getProvenAt } from "../../../model/service/crash-loop.ts";
import { mountsData } from "../../../model/service/mount-kind.ts";
import type { UpdateConfig } from "../../../model/service/spec.ts";
import { failsHealthRecheck } from "../../../model/task/checks.ts";
import { isUpdateStep } from "../../../model/task/origin.ts";
import { isAssigned, isAvailable, isLive, type Task } from "../../../model/task/task.ts";
import type { Slot } from "../index/slot.ts";
import type { ReconcileContext } from "./loss.ts";
import { isOutdated } from "./outdated.ts";

type Input = Pick<ReconcileContext, "service" | "view" | "now"> & { readonly slots: readonly Slot[] };

export interface KeptReplica {
  readonly slot: Slot;
  /** The time at which the first new task passes the monitor period. `never` if no new task is running. */
  readonly until: Instant;
}

/**
 * Returns the old replica that an update keeps until a new task has passed the monitor period. `dirty` lists the slots
 * that still have to be updated, and `free` the subset that could be updated now.
 */
export function findKeptReplica(
  input: Input,
  config: UpdateConfig,
  { dirty, free }: { readonly dirty: readonly Slot[]; readonly free: readonly Slot[] },
): KeptReplica | undefined {
  const { service, slots, view, now } = input;
  // A rollback has no good replica to keep.
  if (service.updateStatus?.state === "rollback_started" || replacesAllRegardless(config)) return undefined;
  const serving = dirty.filter(({ wanted }) => wanted.some(isAvailable));
  const freeSlots = new Set(free);
  const slot = serving.find((candidate) => !freeSlots.has(candidate)) ?? serving.at(-1);
  if (slot === undefined || !slots.some((other) => other !== slot && canTestSpec(other, input))) return undefined;
  // A task that a placement change has left alone already runs the same container.
  const getPassedAt = (task: Task, tasks: readonly Task[]): Instant =>
    task.specVersion !== service.specVersion && isAvailable(task) ? 0 : getProvenAt(task, tasks, config);
  const until = getMinimum(
    slots.flatMap(({ wanted, tasks }) =>
      wanted.filter((task) => !isOutdated(task, service, view)).map((task) => getPassedAt(task, tasks)),
    ),
  );
  return until > now ? { slot, until } : undefined;
}

/**
 * Returns the time until which the only replica of a service keeps its old task beside the new task of a start-first
 * update. No other replica can test the new spec first. The old task gets traffic only if the new task fails.
 */
export function getOverlapEnd({ service, slots, view }: Input, config: UpdateConfig = {}): Instant {
  const [slot] = slots;
  if (slot === undefined || slots.length > 1) return 0;
  if (service.updateStatus?.state.startsWith("rollback") === true || replacesAllRegardless(config)) return 0;
  const started = slot.wanted.filter((task) => isLive(task) && task.status.state === "running");
  const old = started.filter((task) => isOutdated(task, service, view));
  const current = started.filter((task) => !old.includes(task));
  if (old.length === 0 || current.length === 0 || mountsData(service.spec.TaskTemplate)) return 0;
  // Both tasks may be on a node that is down or rebooting, and the old task may be the last to come back.
  if (current.every(({ status }) => status.isMonitored === true)) return never;
  const [next, ...others] = current.filter(isAvailable);
  if (next === undefined || others.length > 0 || !old.some(isAvailable)) return 0;
  return failsHealthRecheck(next) ? never : getProvenAt(next, slot.tasks, config);
}

/** Whether the user has requested to replace all tasks at once, or however many of them fail. */
function replacesAllRegardless({ Parallelism, FailureAction, MaxFailureRatio = 0 }: UpdateConfig): boolean {
  return Parallelism === 0 || FailureAction === "continue" || MaxFailureRatio >= 1;
}

/** The update would wait forever for a replica that had no node before the update, or whose node is down. */
function canTestSpec({ wanted }: Slot, { service }: Input): boolean {
  return wanted.some(
    (task) =>
      task.away === undefined && (isAssigned(task) || (isUpdateStep(task) && task.specVersion === service.specVersion)),
  );
}
