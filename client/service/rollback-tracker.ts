import type { Service } from "../../model/api/responses.ts";

/**
 * Returns a function that restores the status of a rollback that an earlier poll has seen. Scaling clears the status of
 * a completed rollback, so a command that is still waiting would otherwise report its failed update as a success.
 */
export function createRollbackTracker(): (service: Service) => Service {
  const lastStatuses = new Map<string, Service["UpdateStatus"]>();
  return (service) => {
    if (service.UpdateStatus !== undefined) {
      lastStatuses.set(service.ID, service.UpdateStatus);
      return service;
    }
    const last = lastStatuses.get(service.ID);
    if (last?.State !== "rollback_started" && last?.State !== "rollback_completed") return service;
    return { ...service, UpdateStatus: { ...last, State: "rollback_completed" } };
  };
}
