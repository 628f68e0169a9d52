import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { gunzipSync, gzipSync, zstdCompressSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { getEngineImageName } from "../../../../model/image/engine-name.ts";
import { blobDownloadChannel, blobUploadChannel } from "../../../../model/image/node-protocol.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { ImageCleaner } from "../../../io/images/cleaner.ts";
import { until } from "../../../io/test/harness.ts";
import { taskWith } from "../../../test/sample.ts";
import { gracePeriodMs } from "./collector.ts";
import { resumeSettings } from "./fetcher.ts";
import { verificationIntervalMs } from "./store.ts";
import { digestOf, sampleImage, TestNode } from "./test/nodes.ts";

const [base, top, newTop] = [randomBytes(600_000), randomBytes(1_000), randomBytes(1_000)];
const [v1, v2] = [sampleImage(base, top), sampleImage(base, newTop)];
const { signal } = new AbortController();
const isTarget = { isTarget: true } as const;
let first: TestNode;
let second: TestNode;
let node: TestNode;

beforeEach(() => {
  [first, second, node] = [new TestNode(), new TestNode(), new TestNode()];
});
afterEach(async () => {
  vi.useRealTimers();
  await TestNode.closeAll();
});

const corrupt = (holder: TestNode, content: Buffer): void =>
  writeFileSync(holder.pathOf(content), Buffer.from(content).fill(0, 10, 90));
const isIntact = (holder: TestNode, content: Buffer): boolean =>
  holder.has(content) && readFileSync(holder.pathOf(content)).equals(content);
const countRequests = (content: Buffer): number =>
  node.requests.filter(({ digest }) => digest === digestOf(content)).length;

const compressInFrames = (content: Buffer): readonly Buffer[] =>
  [content.subarray(0, 100), content.subarray(100, 300_000), content.subarray(300_000)].map((part) =>
    zstdCompressSync(part),
  );

describe("uploads", () => {
  test.each([
    ["none", base],
    ["gzip", gzipSync(base)],
    ["gzip", Buffer.concat([gzipSync(base.subarray(0, 100)), gzipSync(base.subarray(100))])],
  ])("computes the diff ID of a layer with compression %s", async (compression, blob) => {
    const receipt = { digest: digestOf(blob), size: blob.length, diffId: digestOf(base), compression };
    expect(await node.upload(blob, { computeDiffId: true })).toEqual(receipt);
    expect(isIntact(node, blob)).toBe(true);
  });

  test.each([
    ["gzip with padding", Buffer.concat([gzipSync(base), Buffer.alloc(512)])],
    ["gzip with long padding", Buffer.concat([gzipSync(base), Buffer.alloc(2 * 1024 * 1024)])],
    ["zstd", zstdCompressSync(base)],
    // The format zstd:chunked has a frame for each file, and skippable frames with metadata.
    ["zstd:chunked", Buffer.concat([...compressInFrames(base), Buffer.from("502a4d18020000007b7d", "hex")])],
  ])("stores a layer as gzip when it is %s, which some engines cannot read", async (_, blob) => {
    const receipt = await node.upload(blob, { computeDiffId: true });
    expect(receipt).toMatchObject({ diffId: digestOf(base), compression: "gzip" });
    expect(receipt.digest).not.toBe(digestOf(blob));
    const stored = Buffer.concat(await Array.fromAsync(node.store.blobs.read(receipt.digest)));
    expect(stored).toHaveLength(receipt.size);
    expect(digestOf(gunzipSync(stored))).toBe(digestOf(base));
  });

  test("computes the diff ID without reading the stored layer, however the upload is split", async () => {
    const blob = gzipSync(base);
    const reads = [vi.spyOn(node.store.blobs, "read"), vi.spyOn(node.store.blobs, "readRange")];
    async function* split(): AsyncGenerator<Buffer> {
      yield blob.subarray(0, 1);
      await until("the first byte", () =>
        node.listPartialFiles().some((name) => statSync(`${node.directory}/tmp/${name}`).size === 1),
      );
      yield blob.subarray(1);
    }
    expect(await node.upload(split(), { computeDiffId: true })).toMatchObject({ diffId: digestOf(base) });
    expect(reads.flatMap(({ mock }) => mock.calls)).toEqual([]);
  });

  test("rejects a large layer when its gzip data is invalid from the start", async () => {
    const blob = Buffer.concat([Buffer.from("1f8b08", "hex"), Buffer.alloc(4 * 1024 * 1024, 0xff)]);
    await expect(node.upload(blob, { computeDiffId: true })).rejects.toThrow("not valid gzip");
  });

  test("rejects a layer when its gzip data is truncated", async () => {
    const upload = node.upload(gzipSync(base).subarray(0, 1_000), { computeDiffId: true });
    await expect(upload).rejects.toMatchObject({
      code: "BAD_REQUEST",
      message: expect.stringContaining("not valid gzip"),
    });
  });

  test.each([
    ["other data", Buffer.from("other data")],
    ["a truncated frame", zstdCompressSync(top).subarray(0, 100)],
  ])("rejects a layer when %s follows its first zstd frame", async (_, rest) => {
    const upload = node.upload(Buffer.concat([zstdCompressSync(top), rest]), { computeDiffId: true });
    await expect(upload).rejects.toThrow("not valid zstd");
  });

  test("leaves no file when the upload is interrupted", async () => {
    async function* interrupted(): AsyncGenerator<Buffer> {
      yield base;
      await until("the partial file", () => node.listPartialFiles().length === 1);
      throw new Error("the client disconnected");
    }
    await expect(node.upload(interrupted())).rejects.toThrow("the client disconnected");
    await until("no partial file", () => node.listPartialFiles().length === 0);
    expect(await node.store.blobs.list()).toEqual([]);
  });

  test("removes partial files at startup if a crash left them behind", async () => {
    await node.upload(top);
    writeFileSync(`${node.directory}/tmp/partial`, base);
    await node.restart();
    await node.store.maintain();
    await until("no partial file", () => node.listPartialFiles().length === 0);
    expect([node.has(top), node.store.bytes]).toEqual([true, top.length]);
  });

  test("stops an upload of unknown size when the disk fills up, and reports the cause", async () => {
    async function* endless(): AsyncGenerator<Buffer> {
      await until("the partial file", () => node.listPartialFiles().length === 1);
      node.capacity = -1;
      for (;;) yield base;
    }
    await expect(node.upload(endless())).rejects.toThrow(/no space left on device.*skein image rm/);
    expect(node.listPartialFiles()).toEqual([]);
  });

  test.each([
    ["keeps a copy of a relayed upload", 1e9, true],
    ["relays an upload without a copy when the disk is full", -1, false],
  ])("%s", async (_, capacity, isKept) => {
    node.capacity = capacity;
    const { digest } = await first.upload(node.store.keepCopy(Readable.from([base, top])));
    const content = Buffer.concat([base, top]);
    expect([digest, isIntact(node, content)]).toEqual([digestOf(content), isKept]);
  });

  test("does not keep a copy of a relayed upload when the upload is interrupted", async () => {
    for await (const _ of node.store.keepCopy(Readable.from([base, top]))) break;
    await node.restart();
    expect(await node.store.blobs.list()).toEqual([]);
  });

  test.each([
    [blobUploadChannel, {}, "only managers may upload blobs"],
    [blobDownloadChannel, { digest: "sha256:../../identity.json" }, "digest must be"],
    [blobDownloadChannel, null, "digest must be"],
    [blobDownloadChannel, { digest: digestOf(top), offset: -1 }, "offset must be"],
  ])("rejects a node's %s request with the body %j", async (kind, body, message) => {
    await expect(buffer(await node.accept({ kind, body }, false, signal))).rejects.toThrow(message);
    expect(existsSync(node.directory)).toBe(false);
  });
});

describe("pulls", () => {
  beforeEach(async () => {
    await first.hold(v1, [second]);
    await second.hold(v1, [first]);
    node.assign(v1.item([first, second]));
  });

  test("downloads only the layers that the engine lacks, even after a restart that lost the cached blobs", async () => {
    await node.pull(v1);
    await node.restart();
    rmSync(node.directory, { recursive: true });
    await first.hold(v2);
    node.assign(v2.item([first]));
    await node.pull(v2);
    expect([base, top, newTop].map(countRequests)).toEqual([1, 1, 1]);
    expect([...node.engine.images]).toEqual([v1, v2].map(({ digest }) => getEngineImageName("app", digest)));
  });

  test("downloads a blob only once when several pulls and replication need it at the same time", async () => {
    await first.hold(v2);
    node.assign(v1.item([first], isTarget), v2.item([first]));
    await Promise.all([node.pull(v1), node.pull(v1), node.pull(v1, "other"), node.pull(v2)]);
    expect([base, top, newTop].map(countRequests)).toEqual([1, 1, 1]);
  });

  test("uses the engine's existing image after a restart, even if the leader and the nodes that store the image are unreachable", async () => {
    await node.pull(v1);
    await node.restart();
    first.isReachable = second.isReachable = false;
    await node.pull(v1);
    expect(node.engine.calls.filter((call) => call.startsWith("pull"))).toHaveLength(1);
  });

  test.each([
    ["corrupt", () => corrupt(first, base)],
    ["truncated", () => truncateSync(first.pathOf(base), 300_000)],
    ["missing", () => rmSync(first.pathOf(base))],
  ])(
    "downloads a layer from the second node when it is %s on the first node, which then repairs its own copy",
    async (_, damage) => {
      damage();
      await node.pull(v1);
      expect(isIntact(node, base)).toBe(true);
      await first.awaitState("complete");
      expect(isIntact(first, base)).toBe(true);
    },
  );

  test.each([
    ["other bytes", (size: number) => Buffer.alloc(size)],
    ["too many bytes", (size: number) => Buffer.alloc(size + 1)],
    ["too few bytes", () => Buffer.alloc(1)],
  ])("downloads from the second node when the first node sends %s", async (_, build) => {
    const [manifest = top] = v1.contents;
    first.intercept = async (_request, stream) => void stream.write(build(manifest.length));
    await node.pull(v1);
    expect([countRequests(manifest), isIntact(node, manifest), node.listPartialFiles()]).toEqual([2, true, []]);
  });

  test("downloads from the second node when the first node sends nothing for 30 seconds", async () => {
    for (const content of [base, ...v1.contents.slice(0, 2)]) await node.upload(content);
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    const isOpen = Promise.withResolvers<void>();
    first.intercept = () => new Promise(() => isOpen.resolve());
    node.assign(v1.item([first, second], isTarget));
    await isOpen.promise;
    vi.advanceTimersByTime(30_000);
    await node.awaitState("complete");
    expect([countRequests(top), second.requests]).toEqual([2, []]);
  });

  test("replaces the node's own corrupt copy before the engine receives it", async () => {
    corrupt(first, base);
    await first.pull(v1);
    expect(isIntact(first, base)).toBe(true);
    expect(first.warnings).toEqual(["deleted a corrupt blob from the image store"]);
  });

  test("rejects the task when every copy of a layer is corrupt, and recovers after another push", async () => {
    for (const holder of [first, second]) corrupt(holder, base);
    const message = /^No such image: app:v1@.*no node has an intact copy of blob.*push the image again/;
    await expect(node.pull(v1)).rejects.toMatchObject({ kind: "refused", message: expect.stringMatching(message) });
    expect([node.engine.images.size, node.has(base)]).toEqual([0, false]);
    await first.awaitState("failed");
    await first.upload(base);
    await first.awaitState("complete");
    await node.pull(v1);
  });

  test("shows a warning while the nodes that store the image are unreachable, and downloads the image once another node has it", async () => {
    first.isReachable = false;
    node.assign(v1.item([first]));
    const pull = node.pull(v1);
    await until("the warning", () => node.statuses.some(({ warning }) => warning?.includes("the node is down")));
    node.assign(v1.item([first, second]));
    await pull;
    expect(node.statuses.at(-1)).toEqual({});
  });

  test("rejects the task when the disk is too full for a layer", async () => {
    node.capacity = 100_000;
    const message = expect.stringContaining("no space left on device");
    await expect(node.pull(v1)).rejects.toMatchObject({ kind: "refused", message });
    expect([countRequests(base), node.listPartialFiles()]).toEqual([0, []]);
  });

  test("rejects a task that has no access to a stored image but refers to the image by ID or local name", async () => {
    await node.pull(v1);
    const name = getEngineImageName("app", v1.digest);
    for (const Image of [name, `127.0.0.1:5000/${name}`, (await node.engine.imageId(name)) ?? ""])
      await expect(node.images.ensure(taskWith("t2", { Image }), signal)).rejects.toThrow("that it was pushed with");
  });

  test("lets the image cleaner remove an image that has two names", async () => {
    await node.pull(v1);
    await node.pull(v1, "other");
    const { engine, images } = node;
    const options = { limit: () => 0.5, usageOf: async () => 1, log: () => undefined };
    const clean = (...needed: string[]): Promise<void> =>
      new ImageCleaner({ ...options, engine, pulled: images.pulled, neededImages: () => new Set(needed) }).clean();
    await clean(getEngineImageName("other", v1.digest));
    expect(engine.images.size).toBe(2);
    await clean();
    expect(engine.images.size).toBe(0);
  });
});

describe("copies", () => {
  test("responds to a pending long poll when an image is assigned, and reports the image as complete once all its blobs are stored", async () => {
    const { version, images } = await node.report();
    expect(images).toEqual([]);
    await first.hold(v1);
    const query = node.report({ knownVersion: version, waitMs: 60_000 });
    node.assign(v1.item([first], isTarget));
    expect((await query).version).not.toBe(version);
    expect((await node.awaitState("complete")).images).toEqual([
      { digest: v1.digest, state: "complete", blobCount: 4 },
    ]);
    expect(v1.contents.every((content) => isIntact(node, content))).toBe(true);
  });

  test("reports the cause of a failure, and retries", async () => {
    await first.hold(v1);
    node.capacity = 100_000;
    node.assign(v1.item([first], isTarget));
    expect((await node.awaitState("failed")).images[0]?.error).toContain("no space left on device");
    node.capacity = 1e9;
    await node.awaitState("complete");
  });

  test("resumes a long transfer where it was interrupted", async () => {
    const layer = Buffer.alloc(resumeSettings.minBytes + 300_000, "layer");
    const image = sampleImage(layer);
    await first.hold(image);
    for (const content of image.contents.slice(0, -1)) await node.upload(content);
    const offset = resumeSettings.minBytes + 7;
    first.intercept = async (_request, stream) => {
      stream.write(layer.subarray(0, offset));
      await until("the first part", () =>
        node.listPartialFiles().some((name) => statSync(`${node.directory}/tmp/${name}`).size === offset),
      );
      throw new SkeinError("NO_LEADER", {});
    };
    node.assign(image.item([first], isTarget));
    await node.awaitState("complete");
    expect([node.requests.map((request) => request.offset), isIntact(node, layer)]).toEqual([
      [undefined, offset],
      true,
    ]);
  });

  test("detects and repairs a corrupt blob within a day, even if no node reads it", async () => {
    await first.hold(v1);
    await second.hold(v1, [first]);
    corrupt(second, base);
    second.monotonic += verificationIntervalMs;
    await second.store.maintain();
    await second.awaitState("complete");
    expect(isIntact(second, base)).toBe(true);
  });
});

describe("garbage collection", () => {
  async function collectAfter(ms: number): Promise<readonly boolean[]> {
    await node.store.maintain();
    node.monotonic += ms;
    await node.store.maintain();
    return [base, top, newTop].map((content) => node.has(content));
  }

  test("deletes unassigned blobs after the grace period", async () => {
    await node.hold(v1);
    await node.upload(newTop);
    node.assign({ kind: "blob", digest: digestOf(base) });
    expect(await collectAfter(gracePeriodMs - 1)).toEqual([true, true, true]);
    await node.upload(newTop);
    expect(await collectAfter(1)).toEqual([true, false, true]);
    expect(await collectAfter(gracePeriodMs)).toEqual([true, false, false]);
    expect(node.store.bytes).toBe(base.length);
  });

  test("deletes no blobs until it has received assignments", async () => {
    await node.hold(v1);
    await node.restart();
    expect(await collectAfter(gracePeriodMs)).toEqual([true, true, false]);
    node.store.update(new Map());
    expect(await collectAfter(gracePeriodMs)).toEqual([true, true, false]);
    node.assign();
    expect(await collectAfter(gracePeriodMs)).toEqual([false, false, false]);
  });

  test("deletes a removed image immediately when the disk is full, but keeps a newly uploaded blob", async () => {
    await node.hold(v1);
    node.assign();
    await node.upload(newTop);
    node.capacity = 100_000;
    await node.upload(randomBytes(10));
    expect([base, top, newTop].map((content) => node.has(content))).toEqual([false, false, true]);
  });

  test("creates no directory and no timer on a node without images", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    node.assign();
    await node.store.maintain();
    expect([existsSync(node.directory), vi.getTimerCount()]).toEqual([false, 0]);
  });
});
