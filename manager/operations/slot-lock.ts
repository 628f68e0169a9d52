import { getMode } from "../../model/service/service.ts";
import { findSlotLock, listReleasedServices, type SlotLock } from "../../model/service/slot-lock.ts";
import { precondition } from "../../model/shared/error.ts";
import type { ServiceId } from "../../model/shared/id.ts";
import { isCommand } from "../../model/task/role.ts";
import { isTerminal } from "../../model/task/task.ts";
import { requireRow } from "../control/check.ts";
import type { Draft } from "../store/draft.ts";

/**
 * Keeps a slot stopped by placing a lock on it. The planner stops the slot's tasks, and starts no new task in the slot
 * until the lock is released or expires. An existing lock by the same owner is replaced. Throws PRECONDITION if another
 * owner locks the slot.
 */
export function lockSlot(draft: Draft, id: ServiceId, lock: SlotLock): void {
  const service = requireRow(draft, "service", id);
  const { Name, Mode } = service.spec;
  if (getMode(Mode).kind !== "replicated")
    throw precondition(`service ${Name} cannot be stopped for ${lock.reason}, because it is not a replicated service`);
  const current = findSlotLock(service, lock.slot);
  if (current !== undefined && current.owner !== lock.owner)
    throw precondition(`${Name}.${lock.slot} is stopped for ${current.reason}: retry when that has finished`);
  // Check for a running release command first. Such a command uses the slot's volumes, and locking the slot would not
  // stop the command.
  const command = draft
    .tasksOfService(id)
    .find(
      (task) =>
        isCommand(task) &&
        task.slot === lock.slot &&
        task.desiredState !== "ready" &&
        task.neverStarted !== true &&
        !isTerminal(task),
    );
  if (command !== undefined && current === undefined) {
    const name = command.role.kind !== "run" ? "the release command" : `one-off task ${command.id}`;
    throw precondition(`${name} of service ${Name} is running: retry when it has finished`);
  }
  draft.put("service", { ...service, holds: [...(service.holds ?? []).filter((other) => other !== current), lock] });
}

/**
 * Releases the slots that this owner keeps stopped. The stopped tasks are replaced immediately, regardless of the
 * restart policy.
 */
export function releaseSlots(draft: Draft, owner: string): void {
  for (const service of listReleasedServices(draft.services(), owner)) draft.put("service", service);
}
