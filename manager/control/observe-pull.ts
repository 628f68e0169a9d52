import type { TaskReport } from "../../model/task/assignment.ts";
import { compareStates, type TaskStatus } from "../../model/task/task.ts";

/**
 * Returns the status with the pull's progress message and warning, which change while the state stays the same. Returns
 * the same object if nothing changes, so that a repeated report writes nothing.
 */
export function withPullStatus(status: TaskStatus, report: TaskReport): TaskStatus {
  const { imageWarning: previousWarning, ...rest } = status;
  const { imageWarning } = report;
  const message = compareStates(status.state, "running") < 0 ? report.message : status.message;
  if (message === status.message && imageWarning === previousWarning) return status;
  return { ...rest, message, ...(imageWarning !== undefined && { imageWarning }) };
}
