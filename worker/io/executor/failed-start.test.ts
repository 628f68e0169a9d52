import { expect, onTestFinished, test } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { sampleTask } from "../../test/sample.ts";
import { WorkerHarness } from "../test/harness.ts";
import { RecordingDataPlane } from "../test/recording-data-plane.ts";

/**
 * A fake engine that simulates a missing container command. Like Docker Engine, it leaves the container in the
 * "created" state and sets an exit code.
 */
class MissingCommandEngine extends MemoryEngine {
  #exitCode = 0;

  override async start(): Promise<void> {
    this.#exitCode = 127;
    throw new EngineError("refused", 'exec: "/missing": no such file or directory');
  }

  override async inspect(id: string): ReturnType<MemoryEngine["inspect"]> {
    const status = await super.inspect(id);
    return status && { ...status, exitCode: this.#exitCode };
  }
}

test("reports the engine's exit code when a container fails to start", async () => {
  const engine = new MissingCommandEngine();
  engine.images.add("busybox:latest");
  const harness = await WorkerHarness.open(engine, new RecordingDataPlane(engine.calls));
  onTestFinished(() => harness.close());
  harness.leader.assign(sampleTask("t1"));
  await harness.start();
  await harness.untilState("t1", "failed");
  expect(harness.leader.lastOf("t1")).toMatchObject({
    error: expect.stringMatching(/^starting container failed: /),
    exitCode: 127,
  });
});
