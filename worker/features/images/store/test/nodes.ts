import { hash } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Duplex, Readable } from "node:stream";
import { assertPresent } from "../../../../../base/assert.ts";
import { type BlobDescriptor, mediaTypes } from "../../../../../model/image/image.ts";
import type { ImageItem } from "../../../../../model/image/items.ts";
import {
  blobUploadChannel,
  type GetBlobRequest,
  type ImageStoreQuery,
  type ImageStoreReport,
} from "../../../../../model/image/node-protocol.ts";
import type { ChannelRequest } from "../../../../../model/node/channel.ts";
import { imageStoreQuery } from "../../../../../model/parse/node-queries.ts";
import { SkeinError } from "../../../../../model/shared/error.ts";
import { asId } from "../../../../../model/shared/id.ts";
import { type AssignmentItem, getItemKey, type SelfItem } from "../../../../../model/task/assignment.ts";
import { type BlobReceipt, sendBlob } from "../../../../../proto/blob-channel.ts";
import { ChannelStream } from "../../../../../proto/channel-stream.ts";
import { MemoryEngine } from "../../../../engine/test/memory.ts";
import { ImageManager, type PullStatus } from "../../../../io/images/manager.ts";
import type { ChannelHandlers } from "../../../../io/session/channels.ts";
import { taskWith } from "../../../../test/sample.ts";
import { createImageSources } from "../../feature.ts";
import { NodeImageStore } from "../store.ts";

export const digestOf = (content: Buffer): string => `sha256:${hash("sha256", content)}`;

export interface SampleImage {
  readonly digest: string;
  /** The manifest, the config and the layers. */
  readonly contents: readonly Buffer[];
  item(sources: readonly TestNode[], options?: Pick<ImageItem, "isTarget">): ImageItem;
}

export function sampleImage(...layers: readonly Buffer[]): SampleImage {
  const describe = (mediaType: string, content: Buffer): BlobDescriptor => ({
    mediaType,
    digest: digestOf(content),
    size: content.length,
  });
  const config = Buffer.from(JSON.stringify({ rootfs: { diff_ids: layers.map(digestOf) } }));
  const parts = {
    config: describe(mediaTypes.config, config),
    layers: layers.map((layer) => describe(mediaTypes.tarLayer, layer)),
  };
  const manifest = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: mediaTypes.manifest, ...parts }));
  const { digest, mediaType } = describe(mediaTypes.manifest, manifest);
  const blobs = [describe(mediaType, manifest), parts.config, ...parts.layers];
  return {
    digest,
    contents: [manifest, config, ...layers],
    item: (sources, options) => ({
      kind: "image",
      digest,
      mediaType,
      blobs,
      sources: sources.map(({ id }) => id),
      ...options,
    }),
  };
}

/**
 * The image store of one test node, with an in-memory engine. Its channels connect directly to the other test nodes.
 */
export class TestNode {
  static readonly #nodes = new Map<string, TestNode>();
  readonly id = asId<"node">(`node${TestNode.#nodes.size + 1}`);
  readonly #root = mkdtempSync(join(tmpdir(), "skein-image-store-"));
  readonly directory = join(this.#root, "images");
  readonly engine = new MemoryEngine();
  /** The download requests that this node has sent. */
  readonly requests: GetBlobRequest[] = [];
  readonly warnings: string[] = [];
  readonly statuses: PullStatus[] = [];
  monotonic = 0;
  /**
   * The disk space in bytes that is available for blobs. This does not include the space that the store always leaves
   * free.
   */
  capacity = 1e9;
  isReachable = true;
  /** Replaces the handler of the next incoming channel. */
  intercept: ChannelHandlers[string] | undefined;
  #abort = new AbortController();
  store = this.#createStore();
  images = new ImageManager(this.engine, { now: () => 0 }, createImageSources(this.engine, this.store));

  constructor() {
    TestNode.#nodes.set(this.id, this);
  }

  static async closeAll(): Promise<void> {
    const nodes = [...TestNode.#nodes.values()];
    await Promise.all(nodes.map((node) => node.#stop()));
    for (const node of nodes) rmSync(node.#root, { recursive: true });
    TestNode.#nodes.clear();
  }

  /** Restarts skeind. The engine and the files are preserved. */
  async restart(): Promise<void> {
    await this.#stop();
    this.#abort = new AbortController();
    this.store = this.#createStore();
    this.images = new ImageManager(this.engine, { now: () => 0 }, createImageSources(this.engine, this.store));
  }

  assign(...items: readonly AssignmentItem[]): void {
    const self = { kind: "self" } as SelfItem;
    this.store.update(new Map([self, ...items].map((item) => [getItemKey(item), item])));
  }

  async upload(source: Buffer | AsyncIterable<Uint8Array>, body: object = {}): Promise<BlobReceipt> {
    const stream = await this.accept({ kind: blobUploadChannel, body }, true, this.#abort.signal);
    return await sendBlob(stream, Buffer.isBuffer(source) ? Readable.from([source]) : source);
  }

  /** Assigns the image to this node, so that the node stores a copy. */
  async hold(image: SampleImage, sources: readonly TestNode[] = []): Promise<void> {
    for (const content of image.contents) await this.upload(content);
    this.assign(image.item(sources, { isTarget: true }));
  }

  /** Pulls the image as if a task needed it. */
  pull({ digest }: SampleImage, name = "app", signal = this.#abort.signal): Promise<void> {
    const task = { ...taskWith("t1", { Image: `${name}:v1@${digest}` }), storedImage: digest };
    return this.images.ensure(task, signal, (status) => this.statuses.push(status));
  }

  report(query: ImageStoreQuery = { waitMs: 0 }): Promise<ImageStoreReport> {
    return assertPresent(this.store.topics[imageStoreQuery.topic], "the topic")(query) as Promise<ImageStoreReport>;
  }

  /** Polls the report like the leader does, until every assigned image has the given state. */
  async awaitState(state: string): Promise<ImageStoreReport> {
    let report = await this.report();
    while (report.images.length === 0 || report.images.some((copy) => copy.state !== state))
      report = await this.report({ knownVersion: report.version, waitMs: 60_000 });
    return report;
  }

  pathOf(content: Buffer): string {
    return join(this.directory, "blobs/sha256", digestOf(content).slice("sha256:".length));
  }

  has(content: Buffer): boolean {
    return existsSync(this.pathOf(content));
  }

  listPartialFiles(): readonly string[] {
    const directory = join(this.directory, "tmp");
    return existsSync(directory) ? readdirSync(directory) : [];
  }

  /** Opens a channel to this node. */
  async accept({ kind, body }: ChannelRequest, isFromManager: boolean, signal: AbortSignal): Promise<Duplex> {
    if (!this.isReachable) throw new SkeinError("UNAVAILABLE", { reason: "the node is down" });
    const handler = this.intercept ?? assertPresent(this.store.channelHandlers[kind], "the handler");
    this.intercept = undefined;
    const [near, far] = await createSocketPair();
    const stream = new ChannelStream(far, this.#abort.signal);
    void stream.serve(() => handler({ from: this.id, isFromManager, body }, stream, this.#abort.signal));
    return new ChannelStream(near, signal);
  }

  #createStore(): NodeImageStore {
    return new NodeImageStore({
      directory: this.directory,
      signal: this.#abort.signal,
      clock: { monotonic: () => this.monotonic },
      log: (level, text) => void (level === "warn" && this.warnings.push(text)),
      spaceOf: async () => {
        const used = (await this.store.blobs.list()).reduce((sum, { size }) => sum + size, 0);
        return { size: 1e12, used: 1e12 - 256 * 1024 * 1024 - this.capacity + used, inodes: 0 };
      },
      channels: {
        open: (target, request, signal) => {
          this.requests.push(request.body as GetBlobRequest);
          return assertPresent(TestNode.#nodes.get(target), "the node").accept(request, false, signal);
        },
      },
    });
  }

  #stop(): Promise<void> {
    this.#abort.abort(new Error("the node is shutting down"));
    return this.store.stop();
  }
}

async function createSocketPair(): Promise<readonly [Socket, Socket]> {
  const server = createServer({ noDelay: true }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const near = connect({ host: "127.0.0.1", port: (server.address() as AddressInfo).port, noDelay: true });
  const [far]: Socket[] = await once(server, "connection");
  server.close();
  const sockets = [near, assertPresent(far, "the socket")] as const;
  for (const socket of sockets) socket.on("error", () => undefined);
  return sockets;
}
