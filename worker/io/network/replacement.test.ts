import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { nanosPerMs } from "../../../base/clock.ts";
import { EngineError } from "../../../base/docker/error.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { dataPlaneTimeoutMs } from "../../step.ts";
import { sampleTask, taskWith } from "../../test/sample.ts";
import { until, WorkerHarness } from "../test/harness.ts";
import { RecordingDataPlane, sampleNetwork } from "../test/recording-data-plane.ts";

/*
 * Simulates `stack rm` followed by `stack deploy`. Task t1 is stopping on the old network, and task t2 needs a new
 * network with the same name.
 */

let engine: MemoryEngine;
let harness: WorkerHarness;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  const path = new RecordingDataPlane(engine.calls);
  harness = await WorkerHarness.open(engine, path);
  path.network = sampleNetwork;
  const old = taskWith("t1", { StopGracePeriod: 600_000 * nanosPerMs });
  harness.leader.assign(old);
  await harness.start();
  await harness.untilState("t1", "running");
  vi.spyOn(engine, "signal").mockResolvedValue(); // The container ignores SIGTERM.
  path.network = { ...sampleNetwork, subnet: "10.0.2.0/24" };
  harness.leader.change([{ ...old, desiredState: "remove" }]);
});

afterEach(() => harness.close());

/**
 * Assigns task t2, and advances the clock past the normal retry timeout while the worker is trying to create the
 * network.
 */
async function exceedTimeout(): Promise<void> {
  const ensure = vi.spyOn(engine, "ensureNetwork");
  const untilAttempts = (count: number) =>
    until(
      `${count} attempts`,
      () => ensure.mock.calls.length >= count || harness.leader.lastOf("t2")?.state === "rejected",
    );
  harness.leader.change([sampleTask("t2", { slot: 2 })]);
  await untilAttempts(2);
  harness.clock.passedMs += dataPlaneTimeoutMs;
  await untilAttempts(4);
}

test("waits for the full stop grace period of a container on the old network", async () => {
  await exceedTimeout();
  expect(harness.leader.lastOf("t2")?.state).not.toBe("rejected");
  engine.exit("web.1.t1", 0);
  await harness.untilState("t2", "running");
});

test("rejects a task when network creation fails with an unrelated conflict", async () => {
  const conflict = new EngineError(
    "conflict",
    "network blue already exists on this engine and is not managed by Skein",
  );
  vi.spyOn(engine, "ensureNetwork").mockRejectedValue(conflict);
  await exceedTimeout();
  expect(harness.leader.lastOf("t2")).toMatchObject({ state: "rejected", error: conflict.message });
});
