import { type Instant, never } from "../../../base/clock.ts";
import { getMinimum } from "../../../base/collections.ts";
import type { ConfiguredService, Service } from "../../../model/service/service.ts";
import { filterSlotLocks, findSlotLock } from "../../../model/service/slot-lock.ts";
import type { Draft } from "../../store/draft.ts";
import type { Slot } from "../index/slot.ts";
import { noActions, type ReconcileResult, type StartAction, setDesiredStates } from "./action.ts";
import { markAsUpdateStep } from "./restart.ts";
import { isStopping } from "./stopping.ts";

/**
 * Removes expired locks from the service's slots, and returns the updated service. A lock keeps a replica stopped
 * during a backup or volume move.
 */
export function expireSlotLocks(draft: Draft, service: Service, now: Instant): Service {
  if (service.holds === undefined) return service;
  const next = filterSlotLocks(service, ({ until = never }) => until > now);
  draft.put("service", next);
  return next;
}

export function getNextLockExpiry({ holds, removedAt }: Service): Instant {
  if (holds === undefined || removedAt !== undefined) return never;
  return getMinimum(holds.map(({ until = never }) => until));
}

/**
 * Whether the slot's last task was stopped for a backup or volume move. The slot then keeps its number, and therefore
 * its volumes.
 */
export function isSuspended(slot: Slot): boolean {
  return slot.wanted.length === 0 && slot.tasks.at(-1)?.wasHeld === true;
}

/**
 * Stops a slot's tasks while a backup or volume move needs them stopped, and restarts the slot afterwards. Returns
 * undefined for other slots.
 */
export function reconcileLockedSlot(slot: Slot, service: ConfiguredService): ReconcileResult | undefined {
  const newest = slot.tasks.at(-1);
  if (findSlotLock(service, slot.number) !== undefined) {
    if (newest === undefined || slot.wanted.length === 0) return noActions;
    return { actions: [{ kind: "held", task: newest }, ...setDesiredStates(slot.wanted, "shutdown")], wakeAt: never };
  }
  if (newest === undefined || !isSuspended(slot)) return undefined;
  // Wait for a task that is still stopping, even if the service uses start-first updates. The old task and the new task
  // use the same volumes.
  const stoppingTask = slot.tasks.findLast(isStopping);
  const start: StartAction =
    stoppingTask === undefined
      ? { kind: "start", slot: slot.number, origin: "slot", desired: "running" }
      : { kind: "start", slot: slot.number, origin: "slot", desired: "ready", startAfterTask: stoppingTask.id };
  return { actions: [markAsUpdateStep(start, newest, service)], wakeAt: never };
}
