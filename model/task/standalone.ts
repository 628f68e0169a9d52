import type { Service } from "../service/service.ts";
import type { PortConfig } from "../service/spec.ts";
import type { Task } from "./task.ts";

/** One `-p` option of a standalone container. The port is published on the container's node while the container runs. */
export interface PortBinding {
  readonly Protocol: PortConfig["Protocol"];
  readonly TargetPort: number;
  /** If 0, the managers allocate a port at each start. */
  readonly PublishedPort: number;
  /** The end of a port range such as `-p 8000-8010:80`, which publishes the first free port in the range. */
  readonly LastPublishedPort?: number;
  /** The node addresses on which the port is published. If absent, the port is published on all addresses. */
  readonly HostIps?: readonly string[];
}

/** The details of a standalone container. They are stored in the hidden service that represents the container. */
export interface StandaloneState {
  readonly bindings: readonly PortBinding[];
  /**
   * Set from `docker start` until the node's next status report, so that the container's addresses and ports stay
   * reserved while it starts.
   */
  readonly isStarting?: true;
}

/**
 * Endpoint driver option that stores the aliases and static addresses that the user requested, as JSON. They are needed
 * to reattach a container after its addresses were released.
 */
export const requestOption = "skein.request";

/** Returns whether the task belongs to a standalone container that is neither running nor starting. */
export function isStoppedContainer(service: Service | undefined, task: Task): boolean {
  return task.status.isStopped === true && service?.standalone?.isStarting !== true;
}
