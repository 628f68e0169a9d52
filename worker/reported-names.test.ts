import { expect, test } from "vitest";
import { asId } from "../model/shared/id.ts";
import type { TaskItem, TaskReport } from "../model/task/assignment.ts";
import type { ContainerStatus } from "./container.ts";
import { getNextStep, type NewReport } from "./step.ts";
import { sampleContainer, sampleTask } from "./test/sample.ts";

const task = sampleTask("t1", { attachments: [{ networkId: asId("n1"), address: "10.0.1.3/24", aliases: [] }] });
const standalone: TaskItem = { ...task, spec: { ...task.spec, Runtime: "attachment" } };

test("reports a container's hostname before its ports are open", () => {
  const container = { hostname: "peer1", exposedPorts: [80] };
  expect(collectReports(task, container, { state: "starting" })).toMatchObject([
    { state: "starting", isStarted: true, hostname: "peer1" },
  ]);
});

test("does not report the container as started until its health check has passed", () => {
  expect(collectReports(task, { health: "starting", exposedPorts: [80] }, { state: "starting" })).toEqual([]);
});

test("reports the hostname if an older Skein version did not report it", () => {
  expect(collectReports(task, { hostname: "peer1" })).toMatchObject([{ state: "running", hostname: "peer1" }]);
});

test("sends no hostname report when there is no hostname to register", () => {
  expect(collectReports(task, { hostname: "c1" })).toEqual([]);
  expect(collectReports(task, {}, { hostname: "peer1" })).toEqual([]);
  expect(collectReports(sampleTask("t1"), { hostname: "peer1" })).toEqual([]);
});

test("sends only one report when a standalone container is renamed", () => {
  const reports = collectReports(standalone, { name: "new", hostname: "ledger" }, { containerName: "old" });
  expect(reports).toMatchObject([{ state: "running", containerName: "new", hostname: "ledger" }]);
});

/**
 * Returns the reports that the worker produces after the given report, until the worker has to wait or call the engine.
 */
function collectReports(
  item: TaskItem,
  container: Partial<ContainerStatus>,
  last: Partial<TaskReport> = {},
): NewReport[] {
  const path = { ready: true, since: 0 };
  const context = {
    item,
    container: sampleContainer(container),
    path,
    isUnassigned: false,
    imageReady: true,
    containerReady: true,
  };
  const first: NewReport = { taskId: item.id, state: "running", message: "", containerId: "c1", ...last };
  const reports: NewReport[] = [];
  while (reports.length < 5) {
    const next = getNextStep({ ...context, reportedAt: 0, report: { ...(reports.at(-1) ?? first), timestamp: 0 } }, 0);
    if (next.do !== "report") break;
    reports.push(next.report);
  }
  return reports;
}
