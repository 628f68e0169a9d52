import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { realRandom } from "../../../base/io/real.ts";
import { limits, times } from "../../../model/shared/limit.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { unkillableError } from "../../step.ts";
import { sampleTask } from "../../test/sample.ts";
import { until, WorkerHarness } from "../test/harness.ts";
import { RecordingDataPlane } from "../test/recording-data-plane.ts";

/* Tests task behavior while the Docker Engine fails, hangs or is unavailable. */

let engine: MemoryEngine;
let harness: WorkerHarness;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  harness = await WorkerHarness.open(engine, new RecordingDataPlane(engine.calls));
});

afterEach(() => harness.close());

test("falls back to the container list when a container cannot be inspected", async () => {
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  const first = await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  await first.stop();
  engine.exit("web.1.t1", 137);
  for (const name of ["web.1.t1", "web.2.t2"]) engine.damaged.add(name);
  harness.leader.reports.length = 0;
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }), sampleTask("t3", { slot: 3 }));
  await harness.start();
  await harness.untilState("t3", "running");
  await harness.untilState("t1", "failed");
  expect(harness.leader.lastOf("t1")?.error).toMatch(/^RWLayer .* is unexpectedly nil$/);
  expect(harness.leader.statesOf("t2")).toEqual(["running"]);
  harness.leader.change([], ["task/t1", "task/t2"]);
  await until("both are gone", () => engine.containers.size === 1);
});

test("keeps the task running and the node ready when inspecting a container times out", async () => {
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  const first = await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  await first.stop();
  for (const name of ["web.1.t1", "web.2.t2"]) engine.busy.add(name);
  harness.leader.reports.length = 0;
  harness.leader.change([sampleTask("t3", { slot: 3 })]);
  await harness.start();
  await harness.untilState("t3", "running");
  engine.exit("web.2.t2", 0);
  engine.busy.clear();
  engine.setHealth("web.2.t2", "none"); // This event makes the worker inspect the container again.
  await harness.untilState("t2", "complete");
  expect(harness.leader.statesOf("t1")).toEqual(["running"]);
});

test("keeps managing other tasks when some containers hang while starting", async () => {
  harness.leader.assign(sampleTask("t0"));
  const first = await harness.start();
  await harness.untilState("t0", "running");
  engine.startsHang = true;
  const slow = Array.from({ length: limits.workerParallelMax }, (_, index) =>
    sampleTask(`slow${index}`, { slot: index + 2 }),
  );
  harness.leader.change(slow);
  for (const { id } of slow) await harness.untilState(id, "starting");
  harness.leader.change([sampleTask("t0", { desiredState: "shutdown" })]);
  await harness.untilState("t0", "shutdown");
  await first.stop();
  engine.startsHang = false;
  await harness.start();
  for (const { id } of slow) await harness.untilState(id, "running");
});

test("does not fail any task while the engine is unavailable", async () => {
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  engine.setUnavailable(true);
  engine.exit("web.2.t2", 137);
  harness.leader.change([sampleTask("t3", { slot: 3 })]);
  await harness.untilState("t3", "preparing");
  engine.setUnavailable(false);
  await harness.untilState("t3", "running");
  await harness.untilState("t2", "failed");
  expect(harness.leader.statesOf("t1").at(-1)).toBe("running");
});

test("retries a failing engine operation until it succeeds", async () => {
  const remove = vi.spyOn(engine, "remove").mockRejectedValue(new EngineError("refused", "device or resource busy"));
  harness.leader.assign(sampleTask("t1"));
  await harness.start([harness.leader.address], { ...realRandom, fraction: () => 0 });
  await harness.untilState("t1", "running");
  harness.leader.assign();
  await until("many tries", () => remove.mock.calls.length > 5);
  expect(harness.warnings).toEqual(["remove operation keeps failing: device or resource busy"]);
  remove.mockRestore();
  await until("the removal", () => engine.containers.size === 0);
});

test("reports a container that the engine cannot kill", async () => {
  harness.leader.assign(sampleTask("t1"));
  await harness.start([harness.leader.address], { ...realRandom, fraction: () => 0 });
  await harness.untilState("t1", "running");
  const rejection = new EngineError("refused", "tried to kill container, but did not receive an exit event");
  const signal = vi.spyOn(engine, "signal").mockRejectedValue(rejection);
  harness.leader.change([sampleTask("t1", { desiredState: "shutdown" })]);
  await until("a first try", () => signal.mock.calls.length > 0);
  await until("another try", () => signal.mock.calls.length > 1);
  harness.clock.passedMs += times.stopGraceMs + times.unkillableMs;
  await until("its report", () => harness.leader.lastOf("t1")?.error === unkillableError);
  expect(harness.leader.lastOf("t1")?.state).toBe("running");
  signal.mockRestore();
  await harness.untilState("t1", "shutdown");
});

test("does not report a container as unkillable while the engine is unavailable", async () => {
  harness.leader.assign(sampleTask("t1"));
  await harness.start([harness.leader.address], { ...realRandom, fraction: () => 0 });
  await harness.untilState("t1", "running");
  const signal = vi.spyOn(engine, "signal");
  engine.hangs = true;
  harness.leader.change([sampleTask("t1", { desiredState: "shutdown" })]);
  await until("two tries", () => signal.mock.calls.length > 1);
  harness.clock.passedMs += times.stopGraceMs + times.unkillableMs;
  await until("more tries", () => signal.mock.calls.length > 3);
  expect(harness.leader.reports.filter(({ error }) => error !== undefined)).toEqual([]);
  engine.hangs = false;
  await harness.untilState("t1", "shutdown");
});

test("logs a repeated cleanup failure only once", async () => {
  const networks = vi.spyOn(engine, "networks").mockRejectedValue(new EngineError("refused", "database is locked"));
  harness.leader.assign(sampleTask("t1"));
  await harness.start();
  await until("a first try", () => networks.mock.calls.length > 0);
  engine.setUnavailable(true);
  engine.setUnavailable(false); // This makes the worker check all containers again.
  await until("another try", () => networks.mock.calls.length > 1);
  await harness.untilState("t1", "running");
  expect(harness.warnings.filter((text) => text.startsWith("cleanup"))).toEqual(["cleanup failed: database is locked"]);
});

test("reports a task as running even if the containers of other tasks hang while starting", async () => {
  engine.startsHang = true;
  const start = vi.spyOn(engine, "start");
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  await harness.start();
  await until("both starts hang", () => start.mock.calls.length === 2);
  await harness.untilState("t2", "starting");
  engine.startsHang = false;
  harness.leader.change([sampleTask("t3", { slot: 3 })]);
  await harness.untilState("t3", "running");
  expect(harness.leader.statesOf("t1")).not.toContain("running");
});
