import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { nanosPerMs } from "../../base/clock.ts";
import { EngineError } from "../../base/docker/error.ts";
import { MemoryEngine } from "../engine/memory.ts";
import { aTask, taskWith } from "../sample.ts";
import { pathPatienceMs } from "../step.ts";
import { RecordingPath, sampleNetwork } from "./recording-path.ts";
import { until, World } from "./world.ts";

/*
 * Simulates `stack rm` followed by `stack deploy`: t1 is stopping on the old network, and t2 needs a new network with
 * the same name.
 */

let engine: MemoryEngine;
let world: World;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  const path = new RecordingPath(engine.calls);
  world = await World.open(engine, path);
  path.network = sampleNetwork;
  const old = taskWith("t1", { StopGracePeriod: 600_000 * nanosPerMs });
  world.leader.assign(old);
  await world.start();
  await world.untilState("t1", "running");
  vi.spyOn(engine, "signal").mockResolvedValue(); // The container ignores SIGTERM.
  path.network = { ...sampleNetwork, subnet: "10.0.2.0/24" };
  world.leader.change([{ ...old, desiredState: "remove" }]);
});

afterEach(() => world.close());

/** Assigns t2, and lets the normal timeout expire between its attempts to create the network. */
async function exceedTimeout(): Promise<void> {
  const ensure = vi.spyOn(engine, "ensureNetwork");
  const untilAttempts = (count: number) =>
    until(
      `${count} attempts`,
      () => ensure.mock.calls.length >= count || world.leader.lastOf("t2")?.state === "rejected",
    );
  world.leader.change([aTask("t2", { slot: 2 })]);
  await untilAttempts(2);
  world.clock.passedMs += pathPatienceMs;
  await untilAttempts(4);
}

test("waits for the full stop grace period of a container on the old network", async () => {
  await exceedTimeout();
  expect(world.leader.lastOf("t2")?.state).not.toBe("rejected");
  engine.exit("web.1.t1", 0);
  await world.untilState("t2", "running");
});

test("rejects a task for an unrelated conflict even while a container is stopping", async () => {
  const conflict = new EngineError(
    "conflict",
    "network blue already exists on this engine and is not managed by Skein",
  );
  vi.spyOn(engine, "ensureNetwork").mockRejectedValue(conflict);
  await exceedTimeout();
  expect(world.leader.lastOf("t2")).toMatchObject({ state: "rejected", error: conflict.message });
});
