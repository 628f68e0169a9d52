import type { Labels } from "../model/cluster/meta.ts";
import { attachmentLabel, managedLabel } from "../model/labels/attachment.ts";
import { listSecretEnvNames, secretEnvLabel } from "../model/service/secret-env.ts";
import { formatTaskName } from "../model/service/service.ts";
import type { NodeId } from "../model/shared/id.ts";
import type { TaskItem } from "../model/task/assignment.ts";

/**
 * The labels on a task's container. Docker Swarm's labels are included because other tools read them. The `managed`
 * label distinguishes Skein's containers from Docker Swarm's containers.
 */
export const label = {
  managed: managedLabel,
  /**
   * The label that marks a standalone container. Apart from this label, Skein sets only `managed` on a standalone
   * container.
   */
  attachment: attachmentLabel,
  task: "com.docker.swarm.task",
  taskId: "com.docker.swarm.task.id",
  taskName: "com.docker.swarm.task.name",
  nodeId: "com.docker.swarm.node.id",
  serviceId: "com.docker.swarm.service.id",
  serviceName: "com.docker.swarm.service.name",
} as const;

/**
 * The value of the `managed` label on a task's container. The label is empty on standalone containers, and on
 * containers created by older Skein versions.
 */
const taskMarker = "task";

/**
 * Returns the ID of the task that represents a standalone container. Returns undefined for a regular task's container,
 * even if it has inherited the attachment label from its service or image.
 */
export function getAttachmentTaskId(labels: Labels): string | undefined {
  return labels[label.managed] === taskMarker ? undefined : labels[label.attachment];
}

export function getContainerName(task: TaskItem, nodeId: NodeId): string {
  return formatTaskName(task.serviceName, task.slot, nodeId, task.id);
}

/**
 * Merges the service's container labels with Skein's labels. Skein's labels take precedence, because the worker uses
 * them to find the container.
 */
export function buildContainerLabels(task: TaskItem, nodeId: NodeId): Labels {
  const secretEnvNames = listSecretEnvNames(task.spec.ContainerSpec);
  return {
    ...task.spec.ContainerSpec.Labels,
    ...(secretEnvNames.length > 0 && { [secretEnvLabel]: JSON.stringify(secretEnvNames) }),
    [label.managed]: taskMarker,
    [label.task]: "",
    [label.taskId]: task.id,
    [label.taskName]: getContainerName(task, nodeId),
    [label.nodeId]: nodeId,
    [label.serviceId]: task.serviceId,
    [label.serviceName]: task.serviceName,
  };
}
