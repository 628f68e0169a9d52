import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { MemoryEngine } from "../engine/memory.ts";
import { aTask } from "../sample.ts";
import { RecordingPath } from "./recording-path.ts";
import { until, World } from "./world.ts";

/* Log requests while the engine or a single container is unresponsive. */

let engine: MemoryEngine;
let world: World;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  world = await World.open(engine, new RecordingPath(engine.calls));
  world.leader.assign(aTask("t1"), aTask("t2", { slot: 2 }));
  await world.start();
  await world.untilState("t1", "running");
  await world.untilState("t2", "running");
  for (const name of ["web.1.t1", "web.2.t2"]) engine.print(name, "stdout", name, "2026-01-02T03:04:05.000000001Z");
});

afterEach(() => world.close());

function ask(taskId: string): void {
  const request = { follow: false, stdout: true, stderr: true, tail: "all", since: "" };
  world.leader.send({ logRequest: { id: taskId, taskId, ...request } });
}

/** Returns the lines that the leader received for the request, followed by its error, if any. */
function told(id: string): readonly string[] {
  const chunks = world.leader.chunks.filter((chunk) => chunk.id === id);
  return chunks.flatMap(({ lines, error }) => [
    ...(lines ?? []).map(({ text }) =>
      Buffer.from(text ?? [])
        .toString()
        .trim(),
    ),
    ...(error ? [`error: ${error}`] : []),
  ]);
}

test("waits for a slow engine", async () => {
  const logs = vi.spyOn(engine, "logs");
  engine.hangs = true;
  ask("t1");
  await until("some tries", () => logs.mock.calls.length > 2);
  expect(told("t1")).toEqual([]);
  engine.hangs = false;
  await until("its line", () => told("t1").length > 0);
  expect(told("t1")).toEqual(["web.1.t1"]);
});

test("times out an unresponsive container without delaying other log requests", async () => {
  engine.busy.add("web.1.t1");
  ask("t1");
  ask("t2");
  await until("the other's line", () => told("t2").length > 0);
  expect(told("t1")).toEqual([]);
  await until("its end", () => told("t1").length > 0);
  expect(told("t1")).toEqual(["error: the engine did not respond"]);
});
