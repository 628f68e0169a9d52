import type { TaskReport } from "../../model/task/assignment.ts";
import { isTerminal, type TaskStatus } from "../../model/task/task.ts";

/**
 * Returns the status updated with the reported fields that DNS records depend on. These can change while the task's
 * state stays the same. Returns `status` itself if nothing changed.
 */
export function withReportedNames(status: TaskStatus, report: TaskReport): TaskStatus {
  const { hostname: _hostname, containerName: _name, isStarted: _started, ...rest } = status;
  const { hostname, containerName, isStarted, containerId } = report;
  const next: TaskStatus = isTerminal({ status })
    ? rest
    : {
        ...rest,
        ...(containerId !== undefined && { containerId }),
        ...(hostname !== undefined && { hostname }),
        ...(containerName !== undefined && { containerName }),
        ...(isStarted === true && status.state === "starting" && { isStarted }),
      };
  return fields.every((field) => next[field] === status[field]) ? status : next;
}

const fields = ["containerId", "hostname", "containerName", "isStarted"] as const;
