import type { Service } from "../../model/api/responses.ts";
import type { WaitTarget } from "./convergence.ts";

/**
 * Returns a function that restores the status of a rollback that an earlier poll has seen. The next change of the service
 * replaces that status, so a command that is still waiting would otherwise report its failed update as a success.
 */
export function createRollbackTracker(): (service: Service, target: WaitTarget) => Service {
  const rollbacks = new Map<string, Service["UpdateStatus"]>();
  return (service, { isRollback, previousUpdateStartTime }) => {
    const { ID, UpdateStatus: status } = service;
    if (isRollback === true) return service;
    if (status?.State.startsWith("rollback") === true) {
      if (status.StartedAt !== previousUpdateStartTime) rollbacks.set(ID, status);
      return service;
    }
    const rollback = rollbacks.get(ID);
    return rollback === undefined
      ? service
      : { ...service, UpdateStatus: { ...rollback, State: "rollback_completed" } };
  };
}
