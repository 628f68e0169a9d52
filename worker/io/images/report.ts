import type { TaskReport } from "../../../model/task/assignment.ts";
import type { NewReport } from "../../step.ts";
import type { PullStatus } from "./manager.ts";

/** Returns the task's last report with the state of its pull, or undefined if that changes nothing. */
export function pullReport(last: TaskReport | undefined, { progress, warning }: PullStatus): NewReport | undefined {
  if (last === undefined) return undefined;
  const { imageWarning, ...unchanged } = last;
  // Tasks pull in the states "preparing" and "starting", whose usual message is the state's name.
  const message = progress ?? last.state;
  if (message === last.message && warning === imageWarning) return undefined;
  return { ...unchanged, message, ...(warning !== undefined && { imageWarning: warning }) };
}
