import type { Service } from "../service/service.ts";
import type { PortConfig } from "../service/spec.ts";
import type { Task } from "./task.ts";

/** One `-p` option of a standalone container. The port is published on the container's node while the container runs. */
export interface PortBinding {
  readonly Protocol: PortConfig["Protocol"];
  readonly TargetPort: number;
  /** If 0, the managers allocate a port at each start. */
  readonly PublishedPort: number;
  /** For `-p 8000-8010:80`, which publishes the first free port of the range. */
  readonly LastPublishedPort?: number;
  /** Absent for all addresses of the node. */
  readonly HostIps?: readonly string[];
}

/** The container details stored in a standalone container's hidden service. */
export interface StandaloneState {
  readonly bindings: readonly PortBinding[];
  /** Set from `docker start` until the node's next report, to reserve the container's addresses and ports. */
  readonly isStarting?: true;
}

/**
 * Endpoint driver option that stores the user's requested aliases and static addresses as JSON. It allows a container
 * to be reattached after its addresses were released.
 */
export const requestOption = "skein.request";

/** Returns whether the task belongs to a standalone container that is neither running nor starting. */
export function isStoppedContainer(service: Service | undefined, task: Task): boolean {
  return task.status.isStopped === true && service?.standalone?.isStarting !== true;
}
