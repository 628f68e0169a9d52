import type { ServiceOperation } from "../../../model/api/responses.ts";
import { listOperations, type Operation, type OperationView } from "../../../model/operation/operation.ts";
import { findConflict, getBlocker } from "../../../model/operation/overlap.ts";
import { describeUpdateWait } from "../../../model/service/availability.ts";
import type { Service } from "../../../model/service/service.ts";

/** Lists what the service is doing, and what each operation is waiting for. */
export function describeOperations(view: OperationView, service: Service): readonly ServiceOperation[] {
  const operations = listOperations(view, service);
  return operations.map((operation) => {
    const { kind, name, id, slot } = operation;
    const others = operations.filter((other) => other !== operation);
    const blocker =
      kind === "canary" || kind === "pausedUpdate" || kind === "takeover" || !hasStepThatMayWait(operation)
        ? undefined
        : getBlocker(
            findConflict(view, others, { kind, ...(id !== undefined && { id }), ...(slot !== undefined && { slot }) }),
          );
    const subject = slot === undefined ? name : `${name} (replica ${slot})`;
    const fix =
      blocker?.cancelCommand === undefined ? "" : `; to cancel ${blocker.name}, run "${blocker.cancelCommand}"`;
    const waitingFor = kind === "update" ? describeUpdateWait(view, service) : undefined;
    const status =
      blocker === undefined
        ? describeStatus(service, { ...operation, ...(waitingFor && { waitingFor }) })
        : `is waiting for ${blocker.name}${fix}`;
    return {
      Kind: kind,
      ...(id !== undefined && { ID: id }),
      ...(slot !== undefined && { Slot: slot }),
      IsWaiting:
        blocker !== undefined || waitingFor !== undefined || operation.isQueued === true || kind === "pausedUpdate",
      Message: `${subject} ${status}`,
    };
  });
}

/** Updates and moves wait before they stop a task. Other operations wait only before they start. */
function hasStepThatMayWait({ kind, isQueued, stopsReplica }: Operation): boolean {
  return kind === "update" || isQueued === true || (kind === "move" && stopsReplica !== true);
}

function describeStatus({ updateStatus }: Service, { kind, isQueued, stopsReplica, waitingFor }: Operation): string {
  if (kind === "pausedUpdate") return "is waiting for a new deploy or a rollback";
  if (kind === "canary" && updateStatus?.hold?.phase === "canary_ready") return "is waiting for promotion";
  if (waitingFor !== undefined) return `is waiting: ${waitingFor}`;
  if (isQueued === true) return "has not started yet";
  return stopsReplica === true ? "is running, and has stopped the replica" : "is running";
}
