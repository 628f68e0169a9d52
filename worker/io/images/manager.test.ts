import { getEventListeners } from "node:events";
import { beforeEach, expect, test } from "vitest";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { taskWith } from "../../test/sample.ts";
import { disposable } from "./cleaner.ts";
import { ImageManager } from "./manager.ts";

let engine: MemoryEngine;
let images: ImageManager;

beforeEach(() => {
  engine = new MemoryEngine();
  engine.images.add("app:1").add("app@sha256:1");
  engine.registry.add("app:1").add("app@sha256:1");
  images = new ImageManager(engine, { now: () => 0 });
});

/** Calls `ensure` for each task in order, and returns the number of image pulls. */
async function countPulls(...tasks: readonly TaskItem[]): Promise<number> {
  for (const task of tasks) await images.ensure(task, new AbortController().signal);
  return engine.calls.length;
}

const app = (more: Partial<TaskItem> = {}): TaskItem => ({ ...taskWith("t1", { Image: "app:1" }), ...more });
const forced = { ...app().spec, ForceUpdate: 1 };

test.each([
  ["several tasks of one service version", 1, [app(), app(), app()]],
  ["each new service version", 2, [app(), app(), app({ spec: forced }), app({ spec: forced })]],
  ["skein.pull=always", 2, [app(), app()].map((task) => labelled(task, "always"))],
  ["skein.pull=missing", 0, [app(), app()].map((task) => labelled(task, "missing"))],
  ["an image pinned by digest", 0, [taskWith("t1", { Image: "app@sha256:1" })]],
])("pulls an image that is already on the node only when necessary (%s)", async (_, pulls, tasks) => {
  expect(await countPulls(...tasks)).toBe(pulls);
});

function labelled(task: TaskItem, rule: string): TaskItem {
  return { ...task, serviceLabels: { "skein.pull": rule } };
}

test("keeps tracking a task's image after its tag is moved to another image", async () => {
  engine.registry.add("remote:1");
  await countPulls(labelled(taskWith("t1", { Image: "remote:1" }), "always"), labelled(app(), "always"));
  for (const image of ["remote:1", "app:1"]) engine.moveTag(image, `sha256:${image} moved`);
  await countPulls(labelled(taskWith("t1", { Image: "remote:1" }), "always"), labelled(app(), "always"));
  expect([...engine.images]).toEqual(["app:1", "app@sha256:1", "remote:1", "sha256:remote:1", "sha256:app:1"]);
  expect([...images.pulled.keys()]).toEqual(["sha256:remote:1", "sha256:remote:1 moved", "sha256:app:1 moved"]);
});

test("leaves no listener on the long-lived abort signal after a pull", async () => {
  engine.registry.add("remote:1");
  const { signal } = new AbortController();
  await images.ensure(taskWith("t1", { Image: "remote:1" }), signal);
  expect(engine.images).toContain("remote:1");
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

test("marks a preview's pushed image as disposable, until a task outside a preview uses that image", async () => {
  const task = app({ storedImage: `sha256:${"a".repeat(64)}` });
  images = new ImageManager(engine, { now: () => 7 }, (onNewImage) => ({
    pushed: {
      async pull() {
        const name = images.getEngineName(task);
        engine.images.add(name);
        onNewImage(`sha256:${name}`);
      },
    },
  }));
  await countPulls({ ...task, previewId: "1" });
  expect([...images.pulled.values()]).toEqual([disposable]);
  await countPulls(task);
  expect([...images.pulled.values()]).toEqual([7]);
});
