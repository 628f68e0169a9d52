import { never } from "../../../base/clock.ts";
import type { HeldService, HoldPhase } from "../../../model/release/hold.ts";
import type { UpdateStatus } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { noActions, type ReconcileResult } from "../reconcile/action.ts";

/** Returns the action that changes the update status, or no action if the service already has that status. */
export function setStatus({ updateStatus }: HeldService, status: UpdateStatus | undefined): ReconcileResult {
  return isSame(updateStatus, status) ? noActions : { actions: [{ kind: "updateStatus", status }], wakeAt: never };
}

export function setPhase(service: HeldService, phase: HoldPhase, message: string): ReconcileResult {
  const { updateStatus } = service;
  return setStatus(service, { ...updateStatus, message, hold: { ...updateStatus.hold, phase } });
}
