import type { ContainerNetworking } from "../network/container-networking.ts";
import type { TaskItem } from "./assignment.ts";

/** A standalone container (`docker run`). */
export interface StandaloneContainer {
  readonly id: string;
  /** The task id from the container's label, or "" if the container was not created on a swarm network. */
  readonly taskId: string;
}

/** The task that represents a standalone container, and the container's network configuration. */
export interface AttachedTask {
  readonly task: TaskItem;
  readonly networking: ContainerNetworking;
}
