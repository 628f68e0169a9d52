import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { buildContainerLabels, label } from "../../naming.ts";
import { sampleTask } from "../../test/sample.ts";
import { removeContainers } from "./remove-containers.ts";

let engine: MemoryEngine;

beforeEach(async () => {
  vi.useFakeTimers();
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  const plan = { labels: { [label.managed]: "" }, networking: { attachments: [], dns: [] }, files: [] };
  for (let count = 0; count < 2 * limits.workerParallelMax; count += 1) {
    await engine.create({ ...plan, name: `web.${count}`, spec: sampleTask("t1").spec });
  }
});
afterEach(() => void vi.useRealTimers());

test("removes containers with limited concurrency", async () => {
  const remove = engine.remove.bind(engine);
  const { promise: disk, resolve: unblock } = Promise.withResolvers<void>();
  const removals = vi.spyOn(engine, "remove").mockImplementation((id) => disk.then(() => remove(id)));
  const removed = removeContainers(engine, () => undefined);
  await vi.advanceTimersByTimeAsync(0);
  expect(removals).toHaveBeenCalledTimes(limits.workerParallelMax);
  unblock();
  await removed;
  expect(engine.containers.size).toBe(0);
});

test.each([
  ["times out", new EngineError("away", "the engine did not respond")],
  ["is already in progress", new EngineError("conflict", "removal of container web.1 is already in progress")],
])("retries a removal that %s", async (_, error) => {
  engine.failNext("remove", error);
  const removed = removeContainers(engine, () => undefined);
  await vi.runAllTimersAsync();
  await removed;
  expect(engine.containers.size).toBe(0);
});

test("fails immediately when the engine is unavailable", async () => {
  vi.spyOn(engine, "remove").mockImplementation(async () => {
    engine.setUnavailable(true);
    await engine.ping();
  });
  await expect(removeContainers(engine, () => undefined)).rejects.toThrow(
    "failed to remove containers: the engine is unavailable",
  );
});

test("removes a task's container even if it has the label of a standalone container", async () => {
  const task = sampleTask("t1");
  const plan = { spec: task.spec, networking: { attachments: [], dns: [] }, files: [] };
  const labels = { [label.attachment]: "other", ...buildContainerLabels(task, asId("node1")) };
  await engine.create({ ...plan, name: "disguised", labels });
  await engine.create({ ...plan, name: "mine", labels: { ...labels, [label.managed]: "" } });
  await removeContainers(engine, () => undefined);
  expect([...engine.containers.values()].map(({ name }) => name)).toEqual(["mine"]);
});
