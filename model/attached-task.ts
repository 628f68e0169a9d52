import type { TaskItem } from "./assignment.ts";
import type { ContainerNetworking } from "./dataplane.ts";

/** A container that was started by hand. */
export interface HandContainer {
  readonly id: string;
  /** From its label, if it was created on a network of the swarm; otherwise "". */
  readonly taskId: string;
}

/** The task that stands for such a container, and how the engine must connect the container. */
export interface AttachedTask {
  readonly task: TaskItem;
  readonly networking: ContainerNetworking;
}
