import { isSame } from "../model/service/spec-equality.ts";
import type { Assignments, TaskItem } from "../model/task/assignment.ts";
import { withholdsTraffic } from "../model/task/checks.ts";
import { isTerminal } from "../model/task/task.ts";
import type { LocalReport } from "./local-restart.ts";

/** Whether a local task must get no traffic, even if the leader still lists it as a backend. */
export function isReportedDown(report: LocalReport | undefined): boolean {
  if (report === undefined) return false;
  if (isTerminal({ status: report }) || report.isInterrupted === true) return true;
  return report.restartedAt !== undefined && report.state !== "running";
}

/** Whether the data plane has to be updated for this report, without waiting for the leader. */
export function changesTraffic(report: LocalReport, previous: LocalReport | undefined): boolean {
  return isReportedDown(report) !== isReportedDown(previous) || !isSame(getCheckFlags(report), getCheckFlags(previous));
}

function getCheckFlags(report: LocalReport | undefined): Pick<TaskItem, "isUnready" | "isPrimary"> {
  if (withholdsTraffic(report?.checks)) return { isUnready: true };
  return report?.checks?.primary?.isPassing === true ? { isPrimary: true } : {};
}

/** Returns the assignments for the data plane, corrected by the state of this node's containers. */
export function getActiveAssignments(
  assignments: Assignments,
  reports: readonly LocalReport[],
  isDown: (report: LocalReport) => boolean = isReportedDown,
): Assignments {
  const active = new Map(assignments);
  for (const report of reports) {
    const key = `task/${report.taskId}`;
    const item = assignments.get(key);
    if (item?.kind !== "task") continue;
    // A task that may be restarted keeps its addresses. Those of any other terminated task may have been reassigned.
    if (item.localRestart !== undefined && isDown(report)) active.set(key, { ...item, isDown: true });
    else if (isTerminal({ status: report })) active.delete(key);
    else if (report.checks !== undefined && item.desiredState === "running" && !isDown(report))
      active.set(key, { ...item, ...getCheckFlags(report) });
  }
  return active;
}
