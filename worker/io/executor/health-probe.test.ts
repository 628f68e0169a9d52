import { expect, onTestFinished, test, vi } from "vitest";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { noopDataPlane } from "../../data-plane.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { taskWith } from "../../test/sample.ts";
import { until, WorkerHarness } from "../test/harness.ts";

const name = "web.1.t1";

async function start(ports: TaskItem["ports"], fields: Partial<TaskItem> = {}) {
  const engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  const harness = await WorkerHarness.open(engine, noopDataPlane);
  onTestFinished(() => harness.close());
  const openPorts = vi.fn(() => [{ address: "127.0.0.1", port: 5432 }]);
  harness.openPorts = openPorts;
  harness.leader.assign({ ...taskWith("t1", { Healthcheck: { Test: ["CMD", "true"] } }), ports, ...fields });
  return {
    worker: await harness.start(),
    engine,
    harness,
    openPorts,
    countChecks: () => engine.calls.filter((call) => call === `check ${name}`).length,
  };
}

test("reports a new task as running once its check passes, before the engine's first check", async () => {
  const { engine, harness, countChecks } = await start([]);
  await until("two checks", () => countChecks() >= 2);
  expect(harness.leader.lastOf("t1")?.state).not.toBe("running");
  engine.isHealthCheckPassing = true;
  await harness.untilState("t1", "running");
  expect(engine.containers.get(name)?.health).toBe("starting");
});

test("does not run the check while only a temporary server listens on the loopback address", async () => {
  const { engine, harness, openPorts, countChecks } = await start([
    { Protocol: "tcp", TargetPort: 5432, PublishMode: "host" },
  ]);
  engine.isHealthCheckPassing = true;
  await until("two probes", () => openPorts.mock.calls.length >= 2);
  expect(countChecks()).toBe(0);
  openPorts.mockReturnValue([{ address: "0.0.0.0", port: 5432 }]);
  await harness.untilState("t1", "running");
});

test("reports a task as unready from a failed check after an early pass until it is stopped as unhealthy", async () => {
  const { engine, harness } = await start([]);
  engine.isHealthCheckPassing = true;
  await harness.untilState("t1", "running");
  engine.isHealthCheckPassing = false;
  await until("the failure", () => harness.leader.lastOf("t1")?.checks !== undefined);
  expect(harness.leader.lastOf("t1")?.checks).toMatchObject({ ready: { isPassing: false, keepsTraffic: true } });
  engine.setHealth(name, "unhealthy");
  await harness.untilState("t1", "failed");
  const running = harness.leader.reports.filter(({ state }) => state === "running");
  expect(running.at(-1)?.checks?.ready?.isPassing).toBe(false);
});

test("does not confirm the monitor period of an update if a slow recheck fails", async () => {
  const { engine, harness } = await start([], { monitorMs: 2_000 });
  engine.isHealthCheckPassing = true;
  await harness.untilState("t1", "running");
  const result = Promise.withResolvers<boolean>();
  const check = vi.spyOn(engine, "passesHealthCheck").mockReturnValueOnce(result.promise);
  await until("the recheck", () => check.mock.calls.length > 0);
  result.resolve(false);
  await until("the failure", () => harness.leader.lastOf("t1")?.checks !== undefined);
  expect(harness.leader.reports.filter(({ state, isMonitored }) => state === "running" && !isMonitored)).toEqual([]);
  await until("the recovery", () => harness.leader.lastOf("t1")?.checks === undefined);
  expect(harness.leader.lastOf("t1")?.isMonitored).toBe(true);
});

test("confirms the monitor period of an update while the check passes", async () => {
  const { engine, harness } = await start([], { monitorMs: 500 });
  engine.isHealthCheckPassing = true;
  await harness.untilState("t1", "running");
  await until("the confirmation", () => harness.leader.lastOf("t1")?.isMonitored === undefined);
  expect(harness.leader.reports.find(({ state }) => state === "running")?.isMonitored).toBe(true);
});

test("keeps reporting a failed recheck after a restart, even if the next check passes", async () => {
  const { engine, harness, worker, countChecks } = await start([], { monitorMs: 2_000 });
  engine.isHealthCheckPassing = true;
  await harness.untilState("t1", "running");
  engine.isHealthCheckPassing = false;
  await until("the failure", () => harness.leader.lastOf("t1")?.checks !== undefined);
  await worker.stop();
  engine.isHealthCheckPassing = true;
  const checks = countChecks();
  await harness.start();
  await until("two more checks", () => countChecks() >= checks + 2 || !harness.leader.lastOf("t1")?.checks);
  expect(harness.leader.lastOf("t1")).toMatchObject({ isMonitored: true, checks: { ready: { isPassing: false } } });
});
