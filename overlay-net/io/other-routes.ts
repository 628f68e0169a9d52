import type { Desired } from "../desired.ts";
import type { AttachmentStore } from "./attachment-store.ts";

/**
 * Marks containers that users connected directly to an engine network. The managers are unaware of these connections.
 */
export function withOtherRoutes(desired: Desired, { endpoints }: AttachmentStore): Desired {
  const aside = new Set(
    [...endpoints.values()].flatMap(({ isAside, address, mesh = address }) => (isAside ? [mesh] : [])),
  );
  if (aside.size === 0) return desired;
  return {
    ...desired,
    tasks: desired.tasks.map((task) => (aside.has(task.gatewayAddress) ? { ...task, hasOtherRoutes: true } : task)),
  };
}
