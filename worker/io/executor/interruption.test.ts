import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import type { ContainerSpec } from "../../../model/service/spec.ts";
import type { AssignmentItem, TaskItem } from "../../../model/task/assignment.ts";
import { noopDataPlane } from "../../data-plane.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { interruptedError } from "../../interruption.ts";
import { taskWith } from "../../test/sample.ts";
import { until, WorkerHarness } from "../test/harness.ts";

const name = "web.1.t1";
const createTask = (container: Partial<ContainerSpec> = {}): TaskItem => ({
  ...taskWith("t1", container),
  localRestart: { isReplaced: false },
});

async function run(...items: readonly AssignmentItem[]) {
  const engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  const harness = await WorkerHarness.open(engine, noopDataPlane);
  onTestFinished(() => harness.close());
  harness.leader.assign(...items);
  let worker = await harness.start();
  const count = (call: string): number => engine.calls.filter((other) => other === `${call} ${name}`).length;
  await until("the first start", () => count("start") === 1);
  engine.setHealth(name, "healthy");
  await harness.untilState("t1", "running");
  const getReport = () => harness.leader.lastOf("t1");
  const untilResumed = () => until("t1 has resumed", () => count("start") === 2 && getReport()?.state === "running");
  return {
    ...{ engine, harness, count, getReport, untilResumed },
    untilInterrupted: () => until("the interruption", () => getReport()?.isInterrupted === true),
    /** Runs `act` while skeind is stopped. */
    restartWorker: async (act: () => unknown) => {
      await worker.stop();
      await act();
      worker = await harness.start();
    },
    restartEngine: (exitCode = 0) => {
      engine.shutDown(exitCode);
      engine.startAgain();
    },
  };
}

test.each([0, 143, 255])("starts the same container after the engine has stopped it with code %i", async (code) => {
  const node = await run(createTask());
  node.engine.shutDown(code);
  await node.untilInterrupted();
  expect([node.getReport()?.state, node.count("start")]).toEqual(["starting", 1]);
  node.engine.startAgain();
  await node.untilResumed();
  expect([node.count("create"), node.getReport()?.isInterrupted]).toEqual([1, undefined]);
  vi.spyOn(node.harness.clock, "monotonic").mockReturnValue(node.harness.clock.monotonic() + 10_000);
  node.engine.exit(name, 0);
  await node.harness.untilState("t1", "complete");
});

test.each([
  ["asks for a new container without an attempt if the resumed container fails at once", 0, true, 1],
  ["also does so if the resumed container exits with 0, as some servers do for a stale PID file", 0, true, 0],
  ["reports an ordinary failure if the resumed container fails later", 10_000, undefined, 1],
])("%s", async (_, ranMs, isInterrupted, exitCode) => {
  const node = await run(createTask());
  // Stop the monotonic clock at the resume, so that the result does not depend on the speed of the host.
  const monotonic = vi.spyOn(node.harness.clock, "monotonic").mockReturnValue(node.harness.clock.monotonic());
  node.restartEngine();
  await node.untilResumed();
  monotonic.mockReturnValue(node.harness.clock.monotonic() + ranMs);
  node.engine.exit(name, exitCode);
  await node.harness.untilState("t1", "failed");
  expect(node.getReport()?.isInterrupted).toBe(isInterrupted);
});

test("writes the secrets again after a reboot that skeind did not observe", async () => {
  const File = { Name: "key", UID: `${process.getuid?.()}`, GID: `${process.getgid?.()}`, Mode: 0o400 };
  const task = createTask({ Secrets: [{ SecretID: "s1", SecretName: "key", File }] });
  const node = await run(task, { kind: "secret", id: "s1", name: "key", data: "eA==" });
  const directory = join(node.harness.secretsDir, "tasks");
  await node.restartWorker(async () => {
    node.restartEngine();
    await rm(directory, { recursive: true });
  });
  await node.untilResumed();
  expect(existsSync(join(directory, "t1", "0-s1"))).toBe(true);
});

test("reports an exit that happened while only skeind was stopped", async () => {
  const node = await run(createTask());
  await node.restartWorker(() => node.engine.exit(name, 0));
  await node.harness.untilState("t1", "complete");
  await node.restartWorker(node.restartEngine);
  expect([node.getReport()?.state, node.count("start")]).toEqual(["complete", 1]);
});

const withTerms = (localRestart: NonNullable<TaskItem["localRestart"]>) => ({ ...createTask(), localRestart });

test("creates no container while the engine is shutting down", async () => {
  const node = await run(createTask());
  node.engine.shutDown(0);
  await node.untilInterrupted();
  const identifyRun = vi.spyOn(node.engine, "identifyRun");
  node.harness.leader.assign(createTask(), taskWith("t2", {}));
  await until("several attempts", () => identifyRun.mock.calls.length >= 10);
  expect(node.harness.warnings.filter((text) => text.includes("keeps failing"))).toEqual([]);
  expect(node.engine.calls).not.toContain("create web.1.t2");
  node.engine.startAgain();
  await node.harness.untilState("t2", "running");
});

test("resumes a task with a standby copy under a 0.3 leader", async () => {
  const node = await run(withTerms({ blockedBy: "standby" }));
  node.restartEngine();
  await node.untilResumed();
});

test("does not resume on the saved assignments if the task was replaced during the reboot", async () => {
  const node = await run(createTask());
  await node.restartWorker(() => {
    node.restartEngine();
    node.harness.leader.assign(withTerms({ isReplaced: true }));
  });
  await node.harness.untilState("t1", "failed");
  expect(node.count("start")).toBe(1);
});

test("leaves the task to the leader if its container cannot be started", async () => {
  const node = await run(createTask());
  node.engine.failNext("start", new EngineError("refused", "layer does not exist"));
  node.restartEngine();
  await node.harness.untilState("t1", "failed");
  expect(node.getReport()).toMatchObject({ isInterrupted: true, error: `${interruptedError}: layer does not exist` });
});

test("runs the health check itself, and reports the task as ready only once the check passes", async () => {
  const node = await run(createTask({ Healthcheck: { Test: ["CMD", "true"] } }));
  node.engine.shutDown(0);
  node.engine.setHealth(name, "starting");
  node.engine.startAgain();
  await until("two checks", () => node.count("check") >= 2);
  expect(node.getReport()?.state).toBe("starting");
  node.engine.isHealthCheckPassing = true;
  await node.untilResumed();
  expect(node.engine.containers.get(name)?.health).toBe("starting");
});
