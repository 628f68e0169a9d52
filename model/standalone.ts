import type { Service } from "./service.ts";
import type { PortConfig } from "./service-spec.ts";
import type { Task } from "./task.ts";

/** One `-p` option of a standalone container. The port is published on the container's node while the container runs. */
export interface PortBinding {
  readonly Protocol: PortConfig["Protocol"];
  readonly TargetPort: number;
  /** With 0, the managers choose a port at each start. */
  readonly PublishedPort: number;
  /** For `-p 8000-8010:80`, which publishes the first free port of the range. */
  readonly LastPublishedPort?: number;
  /** Absent for all addresses of the node. */
  readonly HostIps?: readonly string[];
}

/** What the hidden service of a standalone container stores about the container. */
export interface Standalone {
  readonly bindings: readonly PortBinding[];
  /** Set from `docker start` until the node's next report, so that no other container takes the addresses and ports meanwhile. */
  readonly isStarting?: true;
}

/**
 * Driver option on a container's connection to a swarm network: the aliases and static addresses that the user asked for, as JSON. With it, a
 * container whose addresses were released can be attached again.
 */
export const requestOption = "skein.request";

/** Whether the task belongs to a standalone container that does not run and is not about to start. */
export function isStoppedContainer(service: Service | undefined, task: Task): boolean {
  return task.status.isStopped === true && service?.standalone?.isStarting !== true;
}
