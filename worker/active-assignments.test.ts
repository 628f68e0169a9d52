import { expect, test } from "vitest";
import { asId } from "../model/shared/id.ts";
import type { AssignmentItem } from "../model/task/assignment.ts";
import { changesTraffic, getActiveAssignments } from "./active-assignments.ts";
import type { LocalReport } from "./local-restart.ts";

function buildReport(isReady: boolean, isPrimary: boolean, output = ""): LocalReport {
  const checks = { ready: { isPassing: isReady, output }, primary: { isPassing: isPrimary, output } };
  return { taskId: asId("t"), state: "running", timestamp: 0, message: "started", checks };
}

test.each([
  [true, true, { isPrimary: true }],
  [true, false, {}],
  [false, true, { isPrimary: true }],
  [false, false, { isUnready: true }],
])("passes the check results to the data plane (ready: %s, primary: %s)", (isReady, isPrimary, flags) => {
  const assignments = new Map([["task/t", { kind: "task", desiredState: "running" } as AssignmentItem]]);
  const active = getActiveAssignments(assignments, [buildReport(isReady, isPrimary)]);
  expect(active.get("task/t")).toEqual({ kind: "task", desiredState: "running", ...flags });
});

test("updates the data plane for a new result, but not for a new output", () => {
  const reports = [buildReport(true, true), buildReport(false, false), buildReport(true, false, "HTTP 503")];
  expect(reports.map((report) => changesTraffic(report, buildReport(true, false)))).toEqual([true, true, false]);
});
