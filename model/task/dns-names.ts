import { formatTaskName } from "../service/service.ts";
import type { Task } from "./task.ts";

/** Returns the short container id, which Docker uses as the container's default hostname. */
export function shortContainerId(id: string): string {
  return id.slice(0, 12);
}

/** The DNS names of the task's container, as in Docker: its name, short id and hostname. Reverse lookups return the first name. */
export function getContainerDnsNames(task: Task): readonly [string, ...string[]] {
  const { containerId = "", containerName, hostname = "" } = task.status;
  const name = containerName ?? formatTaskName(task.serviceName, task.slot, task.nodeId, task.id);
  return [name, ...[shortContainerId(containerId), hostname].filter((other) => other !== "")];
}
