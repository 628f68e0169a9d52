import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { findRegistryDigest } from "../../engine/docker/images.ts";
import type { PullRequest } from "../../engine/engine.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { taskWith } from "../../test/sample.ts";
import { ImageCleaner } from "./cleaner.ts";
import { ImageManager, type PullStatus } from "./manager.ts";

interface ScriptedPull extends PullRequest {
  download(bytes: number): void;
  finish(): void;
  fail(message: string): void;
}

/** A fake engine whose image pulls stay pending until the test completes them. */
class ScriptedEngine extends MemoryEngine {
  readonly pulls: ScriptedPull[] = [];

  override async pull(image: string, request: PullRequest): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.pulls.push({
      ...request,
      download: (current) => request.onProgress?.({ id: "layer", status: "Downloading", current, total: 1e9 }),
      finish: resolve,
      fail: (message) => reject(new EngineError("refused", message)),
    });
    await abortable(promise, request.signal);
    await super.pull(image, request);
  }
}

const image = "registry.example/app:1";
const rateLimit = "toomanyrequests: You have reached your pull rate limit";
const minute = 60_000;
let engine: ScriptedEngine;
let images: ImageManager;

beforeEach(() => {
  vi.useFakeTimers();
  engine = new ScriptedEngine();
  engine.registry.add(image);
  images = new ImageManager(engine, { now: () => 0 });
});
afterEach(() => vi.useRealTimers());

const pass = (ms = 0): Promise<unknown> => vi.advanceTimersByTimeAsync(ms);

async function startTask(Image = image, ForceUpdate = 0) {
  const sample = taskWith("t1", { Image });
  const item: TaskItem = { ...sample, spec: { ...sample.spec, ForceUpdate } };
  const stop = new AbortController();
  const task = { statuses: [] as PullStatus[], outcome: "pending", stop: () => stop.abort() };
  images
    .ensure(item, stop.signal, (status) => task.statuses.push(status))
    .then(
      () => Object.assign(task, { outcome: "ready" }),
      (error: unknown) => Object.assign(task, { outcome: String(error) }),
    );
  await pass();
  return task;
}

describe("when the image is not on the node", () => {
  test("does not time out a pull that keeps making progress", async () => {
    const task = await startTask();
    for (let step = 1; step <= 100; step += 1) {
      engine.pulls[0]?.download(step * 1e6);
      await pass(4 * minute);
    }
    expect(task.statuses.at(-1)).toEqual({ progress: "pulling image: 100.0 of 1000.0 MB, 0 of 1 layers" });
    expect(task.statuses).toHaveLength(100);
    engine.pulls[0]?.finish();
    await pass();
    expect([task.outcome, engine.pulls.length, task.statuses.at(-1)]).toEqual(["ready", 1, {}]);
  });

  test.each([
    [1, 60],
    [100, 600],
  ])("limits the number of status updates while tasks wait for a pull (%d tasks)", async (count, updates) => {
    const tasks = await Promise.all(Array.from({ length: count }, () => startTask()));
    for (let second = 1; second <= 600; second += 1) {
      engine.pulls[0]?.download(second * 1e6);
      await pass(1_000);
    }
    expect(tasks.flatMap(({ statuses }) => statuses)).toHaveLength(updates);
  });

  test("restarts the pull and shows a warning when the engine's progress stops changing", async () => {
    const task = await startTask();
    for (let step = 0; step < 6; step += 1) {
      engine.pulls[0]?.download(1e6);
      await pass(minute);
    }
    expect(engine.pulls.map(({ signal }) => signal.aborted)).toEqual([true, false]);
    expect(task.statuses.at(-1)?.warning).toBe(`restarted the pull of ${image}: no progress for 5m`);
  });

  test("backs off from a registry that returns HTTP 429", async () => {
    const task = await startTask();
    engine.pulls[0]?.fail(rateLimit);
    await pass();
    const other = await startTask("registry.example/other:1");
    await pass(9_000);
    expect([engine.pulls.length, other.outcome]).toEqual([1, "pending"]);
    await pass(1_000);
    for (const pull of engine.pulls) pull.fail(rateLimit);
    await pass();
    other.stop();
    expect(task.statuses.at(-1)?.warning).toBe(
      `registry rate limit reached, retrying the pull after 20s: ${rateLimit}`,
    );
    await pass(20_000);
    engine.pulls[3]?.finish();
    await pass();
    expect([task.outcome, task.statuses.at(-1)]).toEqual(["ready", {}]);
  });

  test("rejects the task on a non-retryable pull error", async () => {
    const task = await startTask();
    engine.pulls[0]?.fail("manifest for app:429 not found");
    await pass();
    expect(task.outcome).toContain(`No such image: ${image} (pull: manifest for app:429 not found)`);
  });

  test("continues a pull only while a task needs the image", async () => {
    const first = await startTask();
    engine.pulls[0]?.download(1);
    first.stop();
    await pass(10_000);
    const second = await startTask();
    await pass(2 * minute);
    expect(engine.pulls.map(({ signal }) => signal.aborted)).toEqual([false]);
    second.stop();
    await pass(2 * minute);
    expect(engine.pulls.map(({ signal }) => signal.aborted)).toEqual([true]);
  });

  test("starts a new pull for a new service version", async () => {
    await startTask();
    engine.pulls[0]?.download(1);
    const forced = await startTask(image, 1);
    engine.pulls[0]?.finish();
    await pass();
    expect([forced.outcome, engine.pulls.length]).toEqual(["pending", 2]);
  });
});

describe("when the image tag is cached on the node", () => {
  beforeEach(() => void engine.images.add(image));

  test("refreshes the image even if the registry is slow", async () => {
    const task = await startTask();
    await pass(45_000);
    engine.pulls[0]?.download(1);
    await pass(2 * minute);
    expect(task.outcome).toBe("pending");
    engine.pulls[0]?.finish();
    await pass();
    expect([task.outcome, task.statuses.at(-1)]).toEqual(["ready", {}]);
  });

  test("uses the cached image when the registry does not respond", async () => {
    const first = await startTask();
    await pass(minute);
    const warning = `pull failed, using cached image ${image}@sha256:${image}: no response from the registry in 1m`;
    expect([first.outcome, first.statuses.at(-1)]).toEqual(["ready", { warning }]);
    const second = await startTask();
    await pass(3_000);
    expect([second.outcome, second.statuses.at(-1)?.warning]).toEqual(["ready", expect.stringContaining("cached")]);
    const third = await startTask();
    engine.pulls[2]?.finish();
    await pass();
    expect([third.outcome, third.statuses]).toEqual(["ready", [{}]]);
  });

  test("uses the cached image during a rate limit backoff", async () => {
    await startTask();
    engine.pulls[0]?.fail(rateLimit);
    await pass();
    const task = await startTask();
    expect([task.outcome, engine.pulls.length]).toEqual(["ready", 1]);
    expect(task.statuses.at(-1)?.warning).toContain(rateLimit);
  });

  test("uses the cached image without a warning if it was built on the node", async () => {
    engine.images.add("built:1");
    const task = await startTask("built:1");
    engine.pulls[0]?.fail("pull access denied");
    await pass();
    expect([task.outcome, task.statuses]).toEqual(["ready", [{}]]);
  });
});

test.each([
  ["a pulled image", { RepoDigests: ["other@sha256:1", "app@sha256:2"] }, "sha256:2"],
  ["a loaded image", { RepoDigests: [] }, undefined],
  [
    "an image loaded into containerd's store",
    { RepoDigests: ["app@sha256:2"], Descriptor: { annotations: { "io.containerd.image.name": "app:1" } } },
    undefined,
  ],
])("finds the registry digest of %s", (_, inspection, digest) => {
  expect(findRegistryDigest("docker.io/library/app:1", inspection)).toBe(digest);
});

describe("when a pull runs out of space", () => {
  const noSpace = "write /blob: no space left on device";

  function addUnusedImage(limit = 0.85, sources = undefined): void {
    images = new ImageManager(engine, { now: () => 0 }, sources, () => cleaner.removeAllUnused());
    const cleaner = new ImageCleaner({
      engine,
      pulled: images.pulled,
      neededImages: () => new Set([image]),
      limit: () => limit,
      usageOf: async () => 0.5,
      log: () => undefined,
    });
    engine.images.add("old:1");
    images.pulled.set("sha256:old:1", 0);
  }

  test.each(["missing", "outdated"])("removes unused images, and pulls again if the image is %s", async (state) => {
    addUnusedImage();
    if (state === "outdated") engine.images.add(image);
    const tasks = [await startTask(), await startTask()];
    engine.pulls[0].fail(noSpace);
    await pass();
    engine.pulls[1].finish();
    await pass();
    for (const task of tasks) expect(task).toMatchObject({ outcome: "ready", statuses: [{}] });
    expect([...engine.images]).toEqual([image]);
  });

  test("pulls from the cache again while the registry is unavailable", async () => {
    const pull = async (_task, _signal, _onStatus, onFailure) => {
      if (!engine.images.has("old:1")) return "pulled";
      onFailure(noSpace);
      return "absent";
    };
    addUnusedImage(0.85, () => ({ cache: { pull, getEngineName: () => undefined } }));
    const task = await startTask();
    engine.pulls[0].fail("connection refused");
    await pass();
    expect(task.outcome).toBe("ready");
  });

  test.each([
    ["the image still does not fit", 0.85, 2, []],
    ["the cleanup is disabled", 1, 1, ["old:1"]],
  ])("reports the cause if %s", async (_, limit, attempts, remaining) => {
    addUnusedImage(limit);
    const task = await startTask();
    for (let attempt = 0; attempt < attempts; attempt += 1) {
      engine.pulls[attempt].fail(noSpace);
      await pass();
    }
    expect(task.outcome).toContain(noSpace);
    expect([...engine.images]).toEqual(remaining);
  });
});
