import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { EngineError } from "../../base/docker/error.ts";
import { realRandom } from "../../base/io/real.ts";
import { limits, times } from "../../base/limit.ts";
import { MemoryEngine } from "../engine/memory.ts";
import { aTask } from "../sample.ts";
import { unkillable } from "../step.ts";
import { RecordingPath } from "./recording-path.ts";
import { until, World } from "./world.ts";

/* Task behavior while the engine fails, hangs or is unavailable. */

let engine: MemoryEngine;
let world: World;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  world = await World.open(engine, new RecordingPath(engine.calls));
});

afterEach(() => world.close());

test("treats a listed container that cannot be inspected as exited, unless it is running", async () => {
  world.leader.assign(aTask("t1"), aTask("t2", { slot: 2 }));
  const first = await world.start();
  await world.untilState("t1", "running");
  await world.untilState("t2", "running");
  await first.stop();
  engine.exit("web.1.t1", 137);
  for (const name of ["web.1.t1", "web.2.t2"]) engine.damaged.add(name);
  world.leader.reports.length = 0;
  world.leader.assign(aTask("t1"), aTask("t2", { slot: 2 }), aTask("t3", { slot: 3 }));
  await world.start();
  await world.untilState("t3", "running");
  await world.untilState("t1", "failed");
  expect(world.leader.lastOf("t1")?.error).toMatch(/^RWLayer .* is unexpectedly nil$/);
  expect(world.leader.statesOf("t2")).toEqual(["running"]);
  world.leader.change([], ["task/t1", "task/t2"]);
  await until("both are gone", () => engine.containers.size === 1);
});

test("keeps the task and the node running when a container is too busy to be inspected", async () => {
  world.leader.assign(aTask("t1"), aTask("t2", { slot: 2 }));
  const first = await world.start();
  await world.untilState("t1", "running");
  await world.untilState("t2", "running");
  await first.stop();
  for (const name of ["web.1.t1", "web.2.t2"]) engine.busy.add(name);
  world.leader.reports.length = 0;
  world.leader.change([aTask("t3", { slot: 3 })]);
  await world.start();
  await world.untilState("t3", "running");
  engine.exit("web.2.t2", 0);
  engine.busy.clear();
  engine.setHealth("web.2.t2", "none"); // Makes the worker inspect the container again.
  await world.untilState("t2", "complete");
  expect(world.leader.statesOf("t1")).toEqual(["running"]);
});

test("stops other tasks and recovers from a restart while some starts hang", async () => {
  world.leader.assign(aTask("t0"));
  const first = await world.start();
  await world.untilState("t0", "running");
  engine.startsHang = true;
  const slow = Array.from({ length: limits.workerParallelMax }, (_, index) =>
    aTask(`slow${index}`, { slot: index + 2 }),
  );
  world.leader.change(slow);
  for (const { id } of slow) await world.untilState(id, "starting");
  world.leader.change([aTask("t0", { desiredState: "shutdown" })]);
  await world.untilState("t0", "shutdown");
  await first.stop();
  engine.startsHang = false;
  await world.start();
  for (const { id } of slow) await world.untilState(id, "running");
});

test("fails no task while the engine is unavailable, and detects changes afterwards", async () => {
  world.leader.assign(aTask("t1"), aTask("t2", { slot: 2 }));
  await world.start();
  await world.untilState("t1", "running");
  await world.untilState("t2", "running");
  engine.setAway(true);
  engine.exit("web.2.t2", 137);
  world.leader.change([aTask("t3", { slot: 3 })]);
  await world.untilState("t3", "preparing");
  engine.setAway(false);
  await world.untilState("t3", "running");
  await world.untilState("t2", "failed");
  expect(world.leader.statesOf("t1").at(-1)).toBe("running");
});

test("logs a failing engine operation once, and retries it until it succeeds", async () => {
  const remove = vi.spyOn(engine, "remove").mockRejectedValue(new EngineError("refused", "device or resource busy"));
  world.leader.assign(aTask("t1"));
  await world.start([world.leader.address], { ...realRandom, fraction: () => 0 });
  await world.untilState("t1", "running");
  world.leader.assign();
  await until("many tries", () => remove.mock.calls.length > 5);
  expect(world.warnings).toEqual(["remove operation keeps failing: device or resource busy"]);
  remove.mockRestore();
  await until("it is gone", () => engine.containers.size === 0);
});

test("reports a container that the engine cannot kill, so that the managers stop waiting for it", async () => {
  world.leader.assign(aTask("t1"));
  await world.start([world.leader.address], { ...realRandom, fraction: () => 0 });
  await world.untilState("t1", "running");
  const refusal = new EngineError("refused", "tried to kill container, but did not receive an exit event");
  const signal = vi.spyOn(engine, "signal").mockRejectedValue(refusal);
  world.leader.change([aTask("t1", { desiredState: "shutdown" })]);
  await until("a first try", () => signal.mock.calls.length > 0);
  await until("another try", () => signal.mock.calls.length > 1);
  world.clock.passedMs += times.stopGraceMs + times.unkillableMs;
  await until("its report", () => world.leader.lastOf("t1")?.error === unkillable);
  expect(world.leader.lastOf("t1")?.state).toBe("running");
  signal.mockRestore();
  await world.untilState("t1", "shutdown");
});

test("does not report a container as unkillable while the engine is unavailable", async () => {
  world.leader.assign(aTask("t1"));
  await world.start([world.leader.address], { ...realRandom, fraction: () => 0 });
  await world.untilState("t1", "running");
  const signal = vi.spyOn(engine, "signal");
  engine.hangs = true;
  world.leader.change([aTask("t1", { desiredState: "shutdown" })]);
  await until("two tries", () => signal.mock.calls.length > 1);
  world.clock.passedMs += times.stopGraceMs + times.unkillableMs;
  await until("more tries", () => signal.mock.calls.length > 3);
  expect(world.leader.reports.filter(({ error }) => error !== undefined)).toEqual([]);
  engine.hangs = false;
  await world.untilState("t1", "shutdown");
});

test("logs a repeated cleanup failure only once", async () => {
  const networks = vi.spyOn(engine, "networks").mockRejectedValue(new EngineError("refused", "database is locked"));
  world.leader.assign(aTask("t1"));
  await world.start();
  await until("a first try", () => networks.mock.calls.length > 0);
  engine.setAway(true);
  engine.setAway(false); // Makes the worker check everything again.
  await until("another try", () => networks.mock.calls.length > 1);
  await world.untilState("t1", "running");
  expect(world.warnings.filter((text) => text.startsWith("tidying"))).toEqual(["cleanup failed: database is locked"]);
});

test("reports a task as running while other starts hang", async () => {
  engine.startsHang = true;
  const start = vi.spyOn(engine, "start");
  world.leader.assign(aTask("t1"), aTask("t2", { slot: 2 }));
  await world.start();
  await until("both starts hang", () => start.mock.calls.length === 2);
  await world.untilState("t2", "starting");
  engine.startsHang = false;
  world.leader.change([aTask("t3", { slot: 3 })]);
  await world.untilState("t3", "running");
  expect(world.leader.statesOf("t1")).not.toContain("running");
});
