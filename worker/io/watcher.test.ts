import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { asId, type TaskId } from "../../base/id.ts";
import { realRandom } from "../../base/io/real.ts";
import { MemoryEngine } from "../engine/memory.ts";
import { containerLabels } from "../naming.ts";
import { aTask } from "../sample.ts";
import { TaskRecord } from "./task-record.ts";
import { Watcher } from "./watcher.ts";

let engine: MemoryEngine;
let stop: AbortController;
let ended: Promise<void>;
let told: string[];
/** Time during which the machine slept: the clock went on, but no timer ran. */
let sleptMs: number;

beforeEach(async () => {
  vi.useFakeTimers();
  engine = new MemoryEngine();
  stop = new AbortController();
  told = [];
  sleptMs = 0;
  const watched = {
    records: () => [],
    known: () => undefined,
    recordOf: (id: TaskId) => new TaskRecord(id, engine, () => undefined),
    look: ({ id }: TaskRecord) => {
      told.push(`looks at ${id}`);
      return new Promise<void>(() => undefined); // Busy containers do not answer.
    },
    onSynced: () => told.push("synced"),
    onLost: (reason: string) => told.push(`lost: ${reason}`),
  };
  const clock = { monotonic: () => performance.now() + sleptMs };
  const others = { clock, random: { ...realRandom, fraction: () => 0.5 }, log: () => undefined };
  const watcher = new Watcher({ nodeId: asId("node1"), engine, watched, ...others, signal: stop.signal });
  ended = watcher.run();
  await pass(0);
});

afterEach(async () => {
  stop.abort();
  await ended;
  vi.useRealTimers();
});

async function pass(seconds: number): Promise<readonly string[]> {
  told.length = 0;
  await vi.advanceTimersByTimeAsync(seconds * 1_000);
  return [...new Set(told)];
}

test("an engine that is restarted is looked at again, and was never lost", async () => {
  engine.setAway(true);
  expect(await pass(14)).toEqual([]);
  engine.setAway(false);
  expect(await pass(2)).toEqual(["synced"]);
});

test("an engine that hangs is lost after a while, although its events stay open", async () => {
  engine.hangs = true;
  expect(await pass(19)).toEqual([]);
  expect(await pass(3)).toEqual(["lost: the engine is unavailable"]);
  engine.hangs = false;
  expect(await pass(2)).toEqual(["synced"]);
});

test("a node that slept has not lost its engine", async () => {
  engine.hangs = true;
  sleptMs = 60_000;
  expect(await pass(5.5)).toEqual([]);
  engine.hangs = false;
  expect(await pass(2)).toEqual(["synced"]);
});

test("a container that is looked at for long holds up no other's news", async () => {
  engine.images.add("busybox:latest");
  for (const task of [aTask("t1"), aTask("t2")]) {
    const labels = containerLabels(task, asId("node1"));
    const networking = { attachments: [], dns: [] };
    await engine.start(await engine.create({ name: task.id, labels, spec: task.spec, networking, files: [] }));
  }
  await vi.advanceTimersByTimeAsync(0);
  expect(told).toEqual(["synced", "looks at t1", "looks at t2"]);
});

test("a task's container is watched, although its service or its image labels it as started by hand", async () => {
  engine.images.add("busybox:latest");
  const task = aTask("t1");
  const labels = { "skein.attachment": "other", ...containerLabels(task, asId("node1")) };
  const networking = { attachments: [], dns: [] };
  await engine.start(await engine.create({ name: task.id, labels, spec: task.spec, networking, files: [] }));
  await vi.advanceTimersByTimeAsync(0);
  expect(told).toEqual(["synced", "looks at t1"]);
});

test("a calm node checks its containers once a minute, and soon after an event", async () => {
  const checksIn = async (seconds: number) => {
    await pass(seconds);
    return told.filter((word) => word === "synced").length;
  };
  expect(await checksIn(31)).toBe(2);
  expect(await checksIn(180)).toBe(3);
  engine.images.add("busybox:latest");
  const task = aTask("t1");
  const labels = containerLabels(task, asId("node1"));
  const networking = { attachments: [], dns: [] };
  await engine.start(await engine.create({ name: task.id, labels, spec: task.spec, networking, files: [] }));
  expect(await checksIn(15)).toBe(1);
});
