import type { Assignments, TaskItem } from "../model/task/assignment.ts";

/**
 * Returns this node's tasks that have no overlay network and whose service publishes a port. A task that started before
 * the port was published is only on the engine's networks.
 */
export function publishedWithoutNetwork(assignments: Assignments): readonly TaskItem[] {
  const items = [...assignments.values()];
  const served = new Set(
    items.flatMap((item) => (item.kind === "port" ? item.backends.map(({ taskId }) => taskId) : [])),
  );
  const engineNetworks = new Set(items.flatMap((item) => (item.kind === "network" && item.vni === 0 ? [item.id] : [])));
  return items
    .filter((item) => item.kind === "task")
    .filter(
      ({ id, attachments }) => attachments.every(({ networkId }) => engineNetworks.has(networkId)) && served.has(id),
    );
}
