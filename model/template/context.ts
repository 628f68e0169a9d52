import { formatTaskName } from "../service/service.ts";
import type { NodeId } from "../shared/id.ts";
import type { TaskItem } from "../task/assignment.ts";
import type { Struct } from "./value.ts";

/** The node fields available to templates. */
export interface TemplateNode {
  readonly id: NodeId;
  readonly hostname: string;
  readonly architecture: string;
  readonly os: string;
}

/** The task fields available to templates. */
export type TemplateTask = Pick<TaskItem, "id" | "serviceId" | "serviceName" | "serviceLabels" | "slot">;

/** Builds the value of `.` in every template, with the fields Service, Node and Task. */
export function createTemplateContext(task: TemplateTask, node: TemplateNode): Struct {
  const labels = Object.entries(task.serviceLabels).sort(([left], [right]) => (left < right ? -1 : 1));
  return {
    Service: { ID: task.serviceId, Name: task.serviceName, Labels: new Map(labels) },
    Node: { ID: node.id, Hostname: node.hostname, Platform: { Architecture: node.architecture, OS: node.os } },
    Task: {
      ID: task.id,
      Name: formatTaskName(task.serviceName, task.slot, node.id, task.id),
      // A task of a global service has no slot, so use the ID of its node instead.
      Slot: task.slot === 0 ? node.id : `${task.slot}`,
    },
  };
}
