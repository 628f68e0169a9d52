import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { EngineError } from "../../base/docker/error.ts";
import { realRandom } from "../../base/io/real.ts";
import { limits, times } from "../../base/limit.ts";
import { MemoryEngine } from "../engine/memory.ts";
import { aTask } from "../sample.ts";
import { unkillable } from "../step.ts";
import { RecordingPath } from "./recording-path.ts";
import { until, World } from "./world.ts";

/* What happens to tasks while their engine fails, hangs or is away. */

let engine: MemoryEngine;
let world: World;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  world = await World.open(engine, new RecordingPath(engine.calls));
});

afterEach(() => world.close());

test("a container that the engine lists and cannot describe has ended, unless it runs", async () => {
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

test("a container that is too busy to be asked about goes on, and so does its node", async () => {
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

test("tasks that cannot come to their start keep no other from stopping, and no node from working after a restart", async () => {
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

test("an engine that is away fails no task; what happened meanwhile is found", async () => {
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

test("what the engine does not manage to do is said once, and tried again until it does", async () => {
  const remove = vi.spyOn(engine, "remove").mockRejectedValue(new EngineError("refused", "device or resource busy"));
  world.leader.assign(aTask("t1"));
  await world.start([world.leader.address], { ...realRandom, fraction: () => 0 });
  await world.untilState("t1", "running");
  world.leader.assign();
  await until("many tries", () => remove.mock.calls.length > 5);
  expect(world.warnings).toEqual(["remove fails again and again: device or resource busy"]);
  remove.mockRestore();
  await until("it is gone", () => engine.containers.size === 0);
});

test("a container that the engine cannot kill is told of, so that nobody waits for its end", async () => {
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

test("an engine that is away keeps its tasks' secret: whether they can be ended shows when it is back", async () => {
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

test("trouble with tidying up is said once, however often it is tried", async () => {
  const networks = vi.spyOn(engine, "networks").mockRejectedValue(new EngineError("refused", "database is locked"));
  world.leader.assign(aTask("t1"));
  await world.start();
  await until("a first try", () => networks.mock.calls.length > 0);
  engine.setAway(true);
  engine.setAway(false); // Makes the worker check everything again.
  await until("another try", () => networks.mock.calls.length > 1);
  await world.untilState("t1", "running");
  expect(world.warnings.filter((text) => text.startsWith("tidying"))).toEqual([
    "tidying up failed: database is locked",
  ]);
});

test("a task is reported as running although the starts of others never end", async () => {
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
