import type { NodeId } from "../base/id.ts";
import type { Labels } from "../model/cluster/meta.ts";
import { attachmentLabel, managedLabel } from "../model/labels/attachment.ts";
import { formatTaskName } from "../model/service/service.ts";
import type { TaskItem } from "../model/task/assignment.ts";

/**
 * Labels on a task's container. Other tools read the ones of Docker Swarm; `managed` distinguishes Skein's containers
 * from those of a real Swarm.
 */
export const label = {
  managed: managedLabel,
  /** On a container that was started by hand, beside `managed` and instead of the other labels. */
  attachment: attachmentLabel,
  task: "com.docker.swarm.task",
  taskId: "com.docker.swarm.task.id",
  taskName: "com.docker.swarm.task.name",
  nodeId: "com.docker.swarm.node.id",
  serviceId: "com.docker.swarm.service.id",
  serviceName: "com.docker.swarm.service.name",
} as const;

/** The value of `managed` on a task's container. Former versions leave it empty, as it is on those started by hand. */
const ofTask = "task";

/**
 * The task that stands for a container that was started by hand; undefined for a task's own container, which may have
 * that label from its service or its image.
 */
export function attachmentIn(labels: Labels): string | undefined {
  return labels[label.managed] === ofTask ? undefined : labels[label.attachment];
}

export function containerName(task: TaskItem, nodeId: NodeId): string {
  return formatTaskName(task.serviceName, task.slot, nodeId, task.id);
}

/** The service's labels and Skein's. Skein's win, because the worker finds the container by them. */
export function containerLabels(task: TaskItem, nodeId: NodeId): Labels {
  return {
    ...task.spec.ContainerSpec.Labels,
    [label.managed]: ofTask,
    [label.task]: "",
    [label.taskId]: task.id,
    [label.taskName]: containerName(task, nodeId),
    [label.nodeId]: nodeId,
    [label.serviceId]: task.serviceId,
    [label.serviceName]: task.serviceName,
  };
}
