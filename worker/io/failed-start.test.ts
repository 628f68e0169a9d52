import { expect, onTestFinished, test } from "vitest";
import { EngineError } from "../../base/docker/error.ts";
import { MemoryEngine } from "../engine/memory.ts";
import { aTask } from "../sample.ts";
import { RecordingPath } from "./recording-path.ts";
import { World } from "./world.ts";

/** Like Docker Engine, keeps the container in the state "created" and sets its exit code when the command is missing. */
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
  const world = await World.open(engine, new RecordingPath(engine.calls));
  onTestFinished(() => world.close());
  world.leader.assign(aTask("t1"));
  await world.start();
  await world.untilState("t1", "failed");
  expect(world.leader.lastOf("t1")).toMatchObject({
    error: expect.stringMatching(/^starting container failed: /),
    exitCode: 127,
  });
});
