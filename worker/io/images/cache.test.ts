import { afterEach, beforeEach, expect, test } from "vitest";
import { getEngineImageName } from "../../../model/image/engine-name.ts";
import { type AssignmentItem, getItemKey, type SelfItem, type TaskItem } from "../../../model/task/assignment.ts";
import { taskWith } from "../../test/sample.ts";
import { sampleImage, TestNode } from "../image-store/test/nodes.ts";
import { ImageManager } from "./manager.ts";

/* The engine cannot reach the registry, so only the cache provides the image. */

const { signal } = new AbortController();
const image = sampleImage(Buffer.from("layer"));
const name = getEngineImageName("app", image.digest);
const task: TaskItem = {
  ...taskWith("t1", { Image: `registry.example/app@${image.digest}` }),
  storedImage: image.digest,
  isImageCached: true,
};
let node: TestNode;

beforeEach(() => {
  node = new TestNode();
  node.engine.registries = { insecure: [], hasMirrors: false, hasProxy: false };
});
afterEach(() => TestNode.closeAll());

function createManager(...items: readonly AssignmentItem[]): ImageManager {
  const self = { kind: "self", hasImageStore: true } as SelfItem;
  const assignments = new Map([self, ...items].map((item) => [getItemKey(item), item]));
  node.assign(...items);
  return new ImageManager(node.engine, { now: () => 0 }, node.store, {
    ...{ store: node.store, log: () => undefined, signal },
    assignments: () => assignments,
    waitFor: () => Promise.resolve(),
    call: () => Promise.resolve({ action: "useEngine" }),
  });
}

test("uses the engine's copy of the image after a restart, before the leader has sent the image's location", async () => {
  node.engine.images.add(name);
  const images = createManager(task);
  await images.ensure(task, signal);
  expect(images.getEngineName(task)).toBe(name);
});

test("uses the cache for the temporary task of a restore or volume move", async () => {
  const holder = new TestNode();
  await holder.hold(image);
  const other = { ...task, id: taskWith("t2", {}).id };
  const images = createManager(image.item([holder]), other);
  await images.ensure(task, signal);
  await images.ensure(other, signal);
  expect(images.getEngineName(task)).toBe(name);
});
