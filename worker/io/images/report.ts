import type { TaskReport } from "../../../model/task/assignment.ts";
import type { NewReport } from "../../step.ts";
import type { PullStatus } from "./manager.ts";

/**
 * Returns a copy of the task's last report that includes the pull status. Returns undefined if the report would not
 * change.
 */
export function buildPullReport(
  last: TaskReport | undefined,
  { progress, warning }: PullStatus,
): NewReport | undefined {
  if (last === undefined) return undefined;
  const { imageWarning, ...unchanged } = last;
  // If there is no pull progress, reset the status message to its default. Pulls happen in the "preparing" and
  // "starting" states, and the default message of these states is the state's name.
  const message = progress ?? last.state;
  if (message === last.message && warning === imageWarning) return undefined;
  return { ...unchanged, message, ...(warning !== undefined && { imageWarning: warning }) };
}
