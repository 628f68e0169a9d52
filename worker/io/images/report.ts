import type { TaskReport } from "../../../model/task/assignment.ts";
import type { NewReport } from "../../step.ts";
import type { PullStatus } from "./manager.ts";

/** Returns the task's last report updated with the pull status, or undefined if the report would not change. */
export function buildPullReport(
  last: TaskReport | undefined,
  { progress, warning }: PullStatus,
): NewReport | undefined {
  if (last === undefined) return undefined;
  const { imageWarning, ...unchanged } = last;
  // When there is no pull progress, reset the status message to its default. In the "preparing" and "starting" states,
  // where pulls happen, the default is the name of the state.
  const message = progress ?? last.state;
  if (message === last.message && warning === imageWarning) return undefined;
  return { ...unchanged, message, ...(warning !== undefined && { imageWarning: warning }) };
}
