import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { sampleTask } from "../../test/sample.ts";
import { until, WorkerHarness } from "../test/harness.ts";
import { RecordingDataPlane } from "../test/recording-data-plane.ts";

/* Tests log requests while the engine or a single container is unresponsive, and while a container is removed. */

let engine: MemoryEngine;
let harness: WorkerHarness;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  harness = await WorkerHarness.open(engine, new RecordingDataPlane(engine.calls));
  harness.leader.assign(sampleTask("t1"), sampleTask("t2", { slot: 2 }));
  await harness.start();
  await harness.untilState("t1", "running");
  await harness.untilState("t2", "running");
  for (const name of ["web.1.t1", "web.2.t2"]) engine.print(name, "stdout", name, "2026-01-02T03:04:05.000000001Z");
});

afterEach(() => harness.close());

function requestLog(taskId: string): void {
  const request = { follow: false, stdout: true, stderr: true, tail: "all", since: "" };
  harness.leader.send({ logRequest: { id: taskId, taskId, ...request } });
}

/** Returns the lines that the leader received for the request. If the request failed, the error is the last item. */
function receivedLines(id: string): readonly string[] {
  const chunks = harness.leader.chunks.filter((chunk) => chunk.id === id);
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
  requestLog("t1");
  await until("some tries", () => logs.mock.calls.length > 2);
  expect(receivedLines("t1")).toEqual([]);
  engine.hangs = false;
  await until("its line", () => receivedLines("t1").length > 0);
  expect(receivedLines("t1")).toEqual(["web.1.t1"]);
});

test("times out a log request for an unresponsive container", async () => {
  engine.busy.add("web.1.t1");
  requestLog("t1");
  requestLog("t2");
  await until("the other's line", () => receivedLines("t2").length > 0);
  expect(receivedLines("t1")).toEqual([]);
  await until("its end", () => receivedLines("t1").length > 0);
  expect(receivedLines("t1")).toEqual(["error: the engine did not respond"]);
});

/** Requests the log of a task, and runs `interfere` just before the engine receives that request. */
async function readLogAfter(taskId: string, interfere: (containerId: string) => Promise<void>) {
  const readLog = engine.logs.bind(engine);
  vi.spyOn(engine, "logs").mockImplementationOnce(async function* (containerId, request, signal) {
    await interfere(containerId);
    yield* readLog(containerId, request, signal);
  });
  requestLog(taskId);
  await until("the response", () => harness.leader.chunks.some(({ id }) => id === taskId));
  return receivedLines(taskId);
}

async function removeTask(taskId: string, containerId: string): Promise<void> {
  harness.leader.change([], [`task/${taskId}`]);
  await until("the removal", async () => (await engine.inspect(containerId)) === undefined);
}

test("sends the archived log when the task is removed during the request", async () => {
  expect(await readLogAfter("t1", (containerId) => removeTask("t1", containerId))).toEqual(["web.1.t1"]);
});

test("reports no error when a task without output is removed during the request", async () => {
  harness.leader.assign(sampleTask("t3", { slot: 3 }));
  await harness.untilState("t3", "running");
  expect(await readLogAfter("t3", (containerId) => removeTask("t3", containerId))).toEqual([]);
});

test("reports no error while the engine is still removing the container", async () => {
  const error = new EngineError("conflict", "can not get logs from container which is dead or marked for removal");
  expect(await readLogAfter("t1", () => Promise.reject(error))).toEqual([]);
});

test.each([
  ["absent", 'plugin "loki" not found'],
  ["conflict", "plugin loki found but disabled"],
])("reports the engine's %s error when the container still exists", async (kind, message) => {
  expect(await readLogAfter("t1", () => Promise.reject(new EngineError(kind, message)))).toEqual([`error: ${message}`]);
});
