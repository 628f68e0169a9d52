import type { DesiredDataPlane } from "../../desired-state.ts";
import type { AttachmentStore } from "./attachment-store.ts";

/**
 * Sets `hasOtherRoutes` on a task if a user has connected its container directly to a local Docker network. The
 * assignments do not include these connections.
 */
export function markTasksWithOtherRoutes(desired: DesiredDataPlane, { endpoints }: AttachmentStore): DesiredDataPlane {
  const secondaryAddresses = new Set(
    [...endpoints.values()].flatMap(({ isAside, address, mesh = address }) => (isAside ? [mesh] : [])),
  );
  if (secondaryAddresses.size === 0) return desired;
  return {
    ...desired,
    tasks: desired.tasks.map((task) =>
      secondaryAddresses.has(task.gatewayAddress) ? { ...task, hasOtherRoutes: true } : task,
    ),
  };
}
