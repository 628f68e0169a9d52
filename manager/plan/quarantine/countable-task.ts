import { replicaRole } from "../../../model/task/role.ts";
import { isAssigned, type Task } from "../../../model/task/task.ts";
import { ServiceLoad } from "../../../scheduler/service-load.ts";
import { createState } from "../../store/state.ts";
import { ClusterIndex } from "../index/cluster-index.ts";
import { MeshAddresses } from "../index/mesh-addresses.ts";
import { SlotIndex } from "../index/slot-index.ts";

const emptyState = createState();

/**
 * Returns the task, or a placeholder if the stored task is corrupt. The placeholder lets the planner count a corrupt
 * task toward the load of its node. Returns undefined if the task is not assigned to a node.
 */
export function toCountableTask(task: Task): Task | undefined {
  const { nodeId } = task;
  if (nodeId === undefined) return undefined;
  try {
    // Check that every planner index can count the task without throwing.
    new ClusterIndex(emptyState).changeTask(undefined, task);
    new ServiceLoad([task]);
    new MeshAddresses([task]);
    new SlotIndex([task]);
    return isAssigned(task) ? task : undefined;
  } catch {
    return createPlaceholderTask(task, nodeId);
  }
}

/**
 * Builds a placeholder for a corrupt task. The placeholder is treated as running on the task's node, and keeps the
 * task's mesh address reserved.
 */
function createPlaceholderTask({ id, serviceId, gatewayAddress }: Task, nodeId: NonNullable<Task["nodeId"]>): Task {
  return {
    id,
    serviceId,
    nodeId,
    serviceName: "",
    serviceLabels: {},
    slot: 1,
    specVersion: 0,
    meta: { version: 0, createdAt: 0, updatedAt: 0 },
    spec: { ContainerSpec: { Image: "" }, ForceUpdate: 0, Runtime: "container" },
    desiredState: "running",
    status: { state: "running", timestamp: 0, message: "" },
    role: replicaRole,
    origin: "slot",
    attachments: [],
    ports: [],
    ...(typeof gatewayAddress === "string" && { gatewayAddress }),
  };
}
