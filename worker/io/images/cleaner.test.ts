import { beforeEach, expect, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { disposable, ImageCleaner } from "./cleaner.ts";

/* The fraction of the disk that is used by files other than images. Each of the five images uses another 10%. */

const otherUsage = 0.4;
let engine: MemoryEngine;
let pulled: Map<string, number>;
const needed = new Set<string>();

beforeEach(() => {
  engine = new MemoryEngine();
  pulled = new Map([
    ["sha256:app:3", 30],
    ["sha256:app:1", 10],
    ["sha256:app:2", 20],
    ["sha256:app:4", 40],
  ]);
  for (const image of ["app:3", "app:1", "app:2", "app:4", "by-hand"]) engine.images.add(image);
  needed.clear();
});

function cleaner(limit: number): ImageCleaner {
  return new ImageCleaner({
    engine,
    pulled,
    neededImages: () => needed,
    limit: () => limit,
    usageOf: async () => otherUsage + engine.images.size / 10,
    log: () => undefined,
  });
}

test("removes nothing while disk usage is below the limit", async () => {
  await cleaner(0.9).clean();
  expect(engine.images.size).toBe(5);
});

test("removes a preview's unused image while disk usage is below the limit, unless the cleanup is disabled", async () => {
  pulled.set("sha256:app:3", disposable).set("sha256:app:4", disposable);
  needed.add("app:3");
  await cleaner(1).clean();
  expect(engine.images.size).toBe(5);
  await cleaner(0.95).clean();
  expect([...engine.images]).toEqual(["app:3", "app:1", "app:2", "by-hand"]);
});

test("removes the images that have been unused the longest, until disk usage is below the limit", async () => {
  await cleaner(0.85).clean();
  expect([...engine.images]).toEqual(["app:3", "app:4", "by-hand"]);
  expect([...pulled.keys()]).toEqual(["sha256:app:3", "sha256:app:4"]);
});

test("keeps images that tasks need, and images that were not pulled for tasks", async () => {
  needed.add("app:1");
  await engine.create({
    name: "ended",
    labels: {},
    files: [],
    networking: { attachments: [], dns: [] },
    spec: { ContainerSpec: { Image: "app:2" }, ForceUpdate: 0, Runtime: "container" },
  });
  await cleaner(0.1).clean();
  expect([...engine.images].sort()).toEqual(["app:1", "app:2", "by-hand"]);
  expect([...pulled.keys()].sort()).toEqual(["sha256:app:1", "sha256:app:2"]);
});

test("keeps an image when a task starts to need it during the cleanup", async () => {
  const remove = engine.removeImage.bind(engine);
  vi.spyOn(engine, "removeImage").mockImplementation(async (image) => {
    pulled.set("sha256:app:2", 50);
    await remove(image);
  });
  await cleaner(0.1).clean();
  expect([...engine.images]).toEqual(["app:2", "by-hand"]);
});

test("continues after a failed image removal", async () => {
  const remove = engine.removeImage.bind(engine);
  const damaged = new EngineError("refused", "unrecognized image ID");
  vi.spyOn(engine, "removeImage").mockImplementation((image) =>
    image === "sha256:app:1" ? Promise.reject(damaged) : remove(image),
  );
  await expect(cleaner(0.1).clean()).rejects.toBe(damaged);
  expect([...engine.images]).toEqual(["app:1", "by-hand"]);
});
