import { afterEach, beforeEach, expect, test } from "vitest";
import { getEngineImageName } from "../../../model/image/engine-name.ts";
import { mediaTypes } from "../../../model/image/image.ts";
import { type AssignmentItem, getItemKey, type SelfItem, type TaskItem } from "../../../model/task/assignment.ts";
import { ImageManager, type PullStatus } from "../../io/images/manager.ts";
import { taskWith } from "../../test/sample.ts";
import { createImageSources } from "./feature.ts";
import { digestOf, sampleImage, TestNode } from "./store/test/nodes.ts";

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
  const self = { kind: "self" } as SelfItem;
  const assignments = new Map([self, ...items].map((item) => [getItemKey(item), item]));
  node.assign(...items);
  return new ImageManager(
    node.engine,
    { now: () => 0 },
    createImageSources(node.engine, node.store, {
      ...{ store: node.store, log: () => undefined, signal },
      assignments: () => assignments,
      waitFor: () => Promise.resolve(),
      call: () => Promise.resolve({ action: "useStore", blobCount: 0 }),
    }),
  );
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

test("serves an index whose attestation is not cached to an engine that fetches attestations", async () => {
  const manifests = [
    { digest: image.digest, platform: { os: "linux", architecture: "amd64" } },
    { digest: digestOf(Buffer.from("attestation")), annotations: { "vnd.docker.reference.digest": image.digest } },
  ];
  const index = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: mediaTypes.index, manifests }));
  const root = { digest: digestOf(index), mediaType: mediaTypes.index };
  const holder = new TestNode();
  await holder.hold(image);
  await holder.upload(index);
  const item = image.item([holder]);
  const indexed = {
    ...task,
    ...taskWith("t1", { Image: `registry.example/app@${root.digest}` }),
    storedImage: root.digest,
  };
  const images = createManager({ ...item, ...root, blobs: [{ ...root, size: index.length }, ...item.blobs] }, indexed);
  await images.ensure(indexed, signal);
  expect([...node.engine.images]).toEqual([getEngineImageName("app", root.digest)]);
});

test("leaves a warning on a task whose image came from the registry because the cache failed", async () => {
  const holder = new TestNode();
  holder.isReachable = false;
  node.engine.registry.add(task.spec.ContainerSpec.Image);
  const statuses: PullStatus[] = [];
  await createManager(image.item([holder]), task).ensure(task, signal, (status) => statuses.push(status));
  expect(statuses.at(-1)?.warning).toMatch(/^pulled from the registry, because the image cache failed: ./);
});
