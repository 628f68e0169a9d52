import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { realRandom } from "../../../base/io/real.ts";
import { asId, type TaskId } from "../../../model/shared/id.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { buildContainerLabels } from "../../naming.ts";
import { sampleTask } from "../../test/sample.ts";
import { TaskRecord } from "./task-record.ts";
import { ContainerWatcher } from "./watcher.ts";

let engine: MemoryEngine;
let stop: AbortController;
let ended: Promise<void>;
let notifications: string[];
/** How long the host was suspended. During a suspend, the clock advances but no timers run. */
let sleptMs: number;

beforeEach(async () => {
  vi.useFakeTimers();
  engine = new MemoryEngine();
  stop = new AbortController();
  notifications = [];
  sleptMs = 0;
  const watched = {
    records: () => [],
    findRecord: () => undefined,
    ensureRecord: (id: TaskId) => new TaskRecord(id, engine, () => undefined),
    inspect: ({ id }: TaskRecord) => {
      notifications.push(`looks at ${id}`);
      return new Promise<void>(() => undefined); // Inspecting a busy container never completes.
    },
    onSynced: () => notifications.push("synced"),
    onLost: (reason: string) => notifications.push(`lost: ${reason}`),
  };
  const clock = { monotonic: () => performance.now() + sleptMs };
  const common = { clock, random: { ...realRandom, fraction: () => 0.5 }, log: () => undefined };
  const watcher = new ContainerWatcher({
    nodeId: asId("node1"),
    engine,
    target: watched,
    ...common,
    signal: stop.signal,
  });
  ended = watcher.run();
  await pass(0);
});

afterEach(async () => {
  stop.abort();
  await ended;
  vi.useRealTimers();
});

async function pass(seconds: number): Promise<readonly string[]> {
  notifications.length = 0;
  await vi.advanceTimersByTimeAsync(seconds * 1_000);
  return [...new Set(notifications)];
}

test("checks all containers after an engine restart", async () => {
  engine.setUnavailable(true);
  expect(await pass(14)).toEqual([]);
  engine.setUnavailable(false);
  expect(await pass(2)).toEqual(["synced"]);
});

test("reports a hanging engine as unavailable, even though its event stream stays open", async () => {
  engine.hangs = true;
  expect(await pass(19)).toEqual([]);
  expect(await pass(3)).toEqual([expect.stringMatching(/^lost: Docker Engine is unavailable: /)]);
  engine.hangs = false;
  expect(await pass(2)).toEqual(["synced"]);
});

test("does not report the engine as unavailable after the host was suspended", async () => {
  engine.hangs = true;
  sleptMs = 60_000;
  expect(await pass(5.5)).toEqual([]);
  engine.hangs = false;
  expect(await pass(2)).toEqual(["synced"]);
});

test("handles other containers' events while one inspection is slow", async () => {
  engine.images.add("busybox:latest");
  for (const task of [sampleTask("t1"), sampleTask("t2")]) {
    const labels = buildContainerLabels(task, asId("node1"));
    const networking = { attachments: [], dns: [] };
    await engine.start(await engine.create({ name: task.id, labels, spec: task.spec, networking, files: [] }));
  }
  await vi.advanceTimersByTimeAsync(0);
  expect(notifications).toEqual(["synced", "looks at t1", "looks at t2"]);
});

test("watches a task's container even if it has the label of a standalone container", async () => {
  engine.images.add("busybox:latest");
  const task = sampleTask("t1");
  const labels = { "skein.attachment": "other", ...buildContainerLabels(task, asId("node1")) };
  const networking = { attachments: [], dns: [] };
  await engine.start(await engine.create({ name: task.id, labels, spec: task.spec, networking, files: [] }));
  await vi.advanceTimersByTimeAsync(0);
  expect(notifications).toEqual(["synced", "looks at t1"]);
});

test("checks containers once a minute when idle, and sooner after an event", async () => {
  const checksIn = async (seconds: number) => {
    await pass(seconds);
    return notifications.filter((word) => word === "synced").length;
  };
  expect(await checksIn(31)).toBe(2);
  expect(await checksIn(180)).toBe(3);
  engine.images.add("busybox:latest");
  const task = sampleTask("t1");
  const labels = buildContainerLabels(task, asId("node1"));
  const networking = { attachments: [], dns: [] };
  await engine.start(await engine.create({ name: task.id, labels, spec: task.spec, networking, files: [] }));
  expect(await checksIn(15)).toBe(1);
});
