import { expect, onTestFinished, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { noopDataPlane } from "../../data-plane.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { getNextStep } from "../../step.ts";
import { taskWith } from "../../test/sample.ts";
import { DiskMonitor } from "../host/disk-monitor.ts";
import { until, WorkerHarness } from "../test/harness.ts";

const name = "web.1.t1";

function createTask(RestartPolicy?: object, localRestart: object = {}): TaskItem {
  const task = taskWith("t1", {});
  return { ...task, spec: { ...task.spec, RestartPolicy }, localRestart: { isReplaced: false, ...localRestart } };
}

async function runOnFullDisk(task = createTask()) {
  const spy = vi.spyOn(DiskMonitor.prototype, "isFull", "get").mockReturnValue(true);
  onTestFinished(() => spy.mockRestore());
  const engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  const harness = await WorkerHarness.open(engine, noopDataPlane);
  onTestFinished(() => harness.close());
  harness.leader.assign(task);
  await harness.start();
  await harness.untilState("t1", "running");
  const count = (call: string): number => engine.calls.filter((other) => other === `${call} ${name}`).length;
  const crash = async (starts: number): Promise<void> => {
    engine.exit(name, 137);
    await until("t1 runs again", () => count("start") === starts && harness.leader.lastOf("t1")?.state === "running");
  };
  return { engine, harness, count, crash };
}

test("starts the same container again after each crash", async () => {
  const { harness, count, crash } = await runOnFullDisk(createTask(undefined, { blockedBy: "backup" }));
  await crash(2);
  harness.clock.passedMs += 10_000;
  await crash(3);
  expect([count("create"), count("start")]).toEqual([1, 3]);
});

test.each([
  ["the restart condition is none", createTask({ Condition: "none" }), 1, "failed"],
  ["it has succeeded, with on-failure", createTask({ Condition: "on-failure" }), 0, "complete"],
  ["no attempt is left", createTask({ MaxAttempts: 1 }, { attempts: [1] }), 1, "failed"],
  ["another task has taken over", createTask(undefined, { isReplaced: true }), 1, "failed"],
])("reports the exit if %s", async (_, task, code, state) => {
  const { engine, harness, count } = await runOnFullDisk(task);
  engine.exit(name, code);
  await harness.untilState("t1", state);
  expect(count("start")).toBe(1);
});

test("reports a failure of the task if its container does not start again", async () => {
  const { engine, harness } = await runOnFullDisk();
  vi.spyOn(engine, "start").mockRejectedValue(new EngineError("refused", "no space left on device"));
  engine.exit(name, 137);
  await harness.untilState("t1", "failed");
  const { error, isInterrupted } = harness.leader.lastOf("t1");
  expect([error, isInterrupted]).toEqual([expect.stringMatching(/exited on a full disk: .*no space/), undefined]);
});

const exited = {
  report: { taskId: "t1", state: "running", timestamp: 0, message: "", containerId: "c" },
  container: { id: "c", state: "exited", exitCode: 137 },
  path: { ready: true, since: 0 },
  reportedAt: 0,
};

test("reports an exit within ten seconds of the last restart, and any exit on a disk with free space", () => {
  const report = { ...exited.report, restartedAt: [0] };
  const context = { ...exited, report, item: createTask(), startedAt: 0, fullDisk: { isOnlyNode: true } };
  expect([9_999, 10_000].map((now) => getNextStep(context, now).report.state)).toEqual(["failed", "starting"]);
  expect(getNextStep({ ...context, fullDisk: undefined }, 10_000).report.state).toBe("failed");
});

test("waits for a restart delay that the user has set", () => {
  const context = { ...exited, item: createTask({ Delay: 30e9 }), hasLeader: true, fullDisk: { isOnlyNode: true } };
  const waiting = { ...context, report: getNextStep(context, 0).report };
  expect([getNextStep(waiting, 29_999).do, getNextStep(waiting, 30_000).do]).toEqual(["wait", "resume"]);
});

test.each([
  [true, "resume"],
  [false, "wait"],
])("restarts a backed-up task without a leader only on the cluster's only node (%s)", (isOnlyNode, step) => {
  const item = createTask(undefined, { blockedBy: "backup" });
  const context = { ...exited, item, leaderlessSince: 0, fullDisk: { isOnlyNode } };
  expect(getNextStep({ ...context, report: getNextStep(context, 60_000).report }, 60_000).do).toBe(step);
});
