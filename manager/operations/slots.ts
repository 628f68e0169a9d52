import { SkeinError } from "../../base/error.ts";
import type { View } from "../../model/cluster/view.ts";
import { getServingService, isReplica } from "../../model/release/hold.ts";
import { getMode, type Service } from "../../model/service/service.ts";
import { compareSlotsOf } from "../../model/service/slot-order.ts";
import { locateReplica } from "./replica.ts";

/**
 * Returns the slot numbers of a replicated service in ascending order. The numbers can have gaps, because scaling down
 * may remove any replica. Replicas without a task get the numbers that the planner would assign. The planner first
 * reuses the slots from before the service was stopped, and then takes the lowest unused numbers.
 */
export function listSlots(view: View, service: Service): readonly number[] {
  const { id, spec, stoppedSlots = [] } = service;
  const mode = getMode(spec.Mode);
  if (mode.kind !== "replicated") return [];
  const { replicas } = mode;
  if (replicas === 0) return listSlotsWithData(view, service);
  const tasks = [...view.tasksOfService(id)].filter((task) => isReplica(task) && task.desiredState !== "remove");
  const slots = new Set(tasks.map(({ slot }) => slot));
  for (const slot of stoppedSlots) if (slots.size < replicas) slots.add(slot);
  for (let slot = 1; slots.size < replicas; slot += 1) slots.add(slot);
  const keptSlots = [...slots].sort(compareSlotsOf(service)).slice(0, replicas);
  return keptSlots.sort((left, right) => left - right);
}

/**
 * Returns the replicas whose volumes a service keeps while it is scaled to zero. The backup schedule records which
 * replicas the service had before.
 */
function listSlotsWithData(view: View, row: Service): readonly number[] {
  const service = getServingService(row);
  const slots = Object.keys(view.backupSchedule(service.id)?.slots ?? {}).map(Number);
  return (slots.length === 0 ? [1] : slots).filter(
    (slot) => locateReplica(view, { service, slot }).kind !== "anywhere",
  );
}

/** Returns the requested slot, or all slots. Throws PRECONDITION if the service has no such replica. */
export function selectSlots(view: View, service: Service, requested: number | undefined): readonly number[] {
  const slots = listSlots(view, service).filter((slot) => requested === undefined || slot === requested);
  if (slots.length > 0) return slots;
  const reason = `service ${service.spec.Name} has no ${requested === undefined ? "replicas and no volume data" : `replica ${requested}`}`;
  throw new SkeinError("PRECONDITION", { reason });
}

/** Returns the replica to restore. A service that is scaled to zero can be restored before its first task starts. */
export function selectRestoreSlot(view: View, service: Service, requested: number | undefined): number {
  const { length } = listSlots(view, service);
  if (length === 0 && (requested ?? 1) === 1) return 1;
  if (requested !== undefined && requested >= 1 && isAwaitingFirstReplicas(service)) return requested;
  if (length > 1 && requested === undefined) {
    const reason = `service ${service.spec.Name} has ${length} replicas: specify the replica with --slot`;
    throw new SkeinError("PRECONDITION", { reason });
  }
  return selectSlots(view, service, requested)[0] ?? 1;
}

/** Whether the service has zero replicas, and will number its replicas from 1 when it is scaled up. */
export function isAwaitingFirstReplicas({ spec, stoppedSlots }: Service): boolean {
  return spec.Mode.Replicated?.Replicas === 0 && stoppedSlots === undefined;
}
