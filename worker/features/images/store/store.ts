import { addAbortSignal, PassThrough } from "node:stream";
import type { Clock, MonotonicTime } from "../../../../base/clock.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import { CoalescedJob } from "../../../../base/io/coalesced-job.ts";
import type { BlobDescriptor } from "../../../../model/image/image.ts";
import type { ImageItem } from "../../../../model/image/items.ts";
import { blobDownloadChannel, blobUploadChannel } from "../../../../model/image/node-protocol.ts";
import type { Topics } from "../../../../model/node/query.ts";
import { imageStoreQuery } from "../../../../model/parse/node-queries.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { Assignments } from "../../../../model/task/assignment.ts";
import { copyChunks } from "../../../../proto/blob-channel.ts";
import type { Log } from "../../../io/log.ts";
import type { ChannelHandlers, ChannelOpener } from "../../../io/session/channels.ts";
import { BlobStore, type BlobStoreOptions } from "./blob-store.ts";
import { BlobCollector } from "./collector.ts";
import { BlobFetcher, type FetchRequest, SourcesUnavailableError } from "./fetcher.ts";
import { type ImageAccessGrant, LoopbackRegistry, type RegistryAccess } from "./registry.ts";
import { Replicator } from "./replicator.ts";
import { toPullableImage } from "./served-index.ts";
import { serveDownload, serveUpload } from "./transfers.ts";

export interface NodeImageStoreOptions extends Pick<BlobStoreOptions, "directory" | "spaceOf"> {
  readonly channels: ChannelOpener;
  readonly clock: Pick<Clock, "monotonic">;
  readonly log: Log;
  readonly signal: AbortSignal;
}

export interface ServeRequest {
  /** The digest of an assigned image. */
  readonly digest: string;
  /** The name under which the loopback registry serves the image. */
  readonly repository: string;
  readonly signal: AbortSignal;
  /** Called while a blob is downloaded from another node. */
  onDownload(blob: BlobDescriptor, bytes: number): void;
}

const maintenanceIntervalMs = 60_000;
/**
 * How often all assigned blobs are read and verified. The goal is to detect corruption while another node still has an
 * intact copy.
 */
export const verificationIntervalMs = 24 * 3_600_000;

/**
 * This node's part of the cluster's image store. It creates no directory, port or timer until the node stores a blob.
 */
export class NodeImageStore {
  readonly blobs: BlobStore;
  readonly topics: Topics = imageStoreQuery.handle((request) => this.#replicator.report(request));
  readonly channelHandlers: ChannelHandlers = {
    [blobDownloadChannel]: ({ body }, stream) => serveDownload(this.blobs, body, stream),
    [blobUploadChannel]: async ({ body, isFromManager }, stream, signal) => {
      if (!isFromManager) throw new SkeinError("FORBIDDEN", { reason: "only managers may upload blobs" });
      await this.#track(serveUpload(this.blobs, body, stream, signal));
      // Check the assigned images again, because the uploaded blob may complete one of them.
      this.#runInBackground(this.#replicator.check());
    },
  };
  readonly #options: NodeImageStoreOptions;
  readonly #collector: BlobCollector;
  readonly #fetcher: BlobFetcher;
  readonly #replicator: Replicator;
  readonly #registry = new LoopbackRegistry();
  readonly #maintenanceJob = new CoalescedJob(() => this.#maintain());
  readonly #pendingWork = new Set<Promise<unknown>>();
  #images: ReadonlyMap<string, ImageItem> = new Map();
  #timer: NodeJS.Timeout | undefined;
  #lastVerifiedAt: MonotonicTime;
  #lastError = "";

  constructor(options: NodeImageStoreOptions) {
    this.#options = options;
    const { directory, spaceOf, channels, clock, log, signal } = options;
    this.#lastVerifiedAt = clock.monotonic();
    this.#collector = new BlobCollector(clock);
    this.blobs = new BlobStore({
      directory,
      spaceOf,
      onWrite: (digest) => {
        this.#collector.recordWrite(digest);
        this.#scheduleMaintenance();
      },
      reclaimSpace: () => this.#collector.collect(this.blobs, { isDiskFull: true }),
      onCorrupt: (digest) => {
        log("warn", "deleted a corrupt blob from the image store", { blob: digest });
        this.#runInBackground(this.#replicator.check());
      },
    });
    this.#fetcher = new BlobFetcher({
      store: this.blobs,
      log,
      open: (source, body, until) => channels.open(source, { kind: blobDownloadChannel, body }, until),
    });
    this.#replicator = new Replicator({ store: this.blobs, fetcher: this.#fetcher, log, signal });
    this.#runInBackground(this.blobs.removePartialFiles().then(() => this.#maintenanceJob.request()));
  }

  /** The size of the stored blobs. The value is at most a minute old. */
  get bytes(): number {
    return this.#collector.bytes;
  }

  /** Applies the leader's complete assignments. */
  update(assignments: Assignments): void {
    if (this.#options.signal.aborted) return;
    const items = [...assignments.values()];
    const images = items.filter((item) => item.kind === "image");
    const blobs = [...images.flatMap((image) => image.blobs), ...items.filter((item) => item.kind === "blob")];
    const canDeleteBlobs = assignments.has("self");
    this.#collector.setAssigned(canDeleteBlobs ? new Set(blobs.map(({ digest }) => digest)) : undefined);
    this.#images = new Map(images.map((image) => [image.digest, image]));
    this.#replicator.setTargets(images.filter(({ isTarget }) => isTarget));
    this.#runInBackground(this.#replicator.check());
  }

  /**
   * Serves an assigned image on the loopback registry while `pull` runs. A blob is downloaded from another node only
   * when the engine requests it. If a download fails, this method aborts `pull` and throws the download's error.
   * Otherwise the engine would retry for a minute, and then report only a status code.
   */
  async serve(
    request: ServeRequest,
    pull: (access: RegistryAccess & { readonly digest: string }, signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const { digest, repository, onDownload } = request;
    const image = this.#images.get(digest);
    if (image === undefined)
      throw new SourcesUnavailableError("the leader has not yet reported which nodes store the image");
    const cancelController = new AbortController();
    const signal = AbortSignal.any([request.signal, cancelController.signal, this.#options.signal]);
    const grant: ImageAccessGrant = {
      repository,
      blobs: image.blobs,
      prepare: (blob) =>
        this.#prepare(image, blob, { signal, onProgress: (bytes) => onDownload(blob, bytes) }).catch((error) => {
          cancelController.abort(error);
          throw error;
        }),
      read: (blob, start, end) => this.blobs.readRange(blob.digest, start, end),
    };
    try {
      signal.throwIfAborted();
      await this.#track(
        toPullableImage(digest, grant).then((served) => {
          signal.throwIfAborted();
          return this.#registry.withAccess(served.grant, (access) =>
            pull({ ...access, digest: served.digest }, signal),
          );
        }),
      );
    } catch (error) {
      throw signal.aborted ? signal.reason : error;
    } finally {
      cancelController.abort(new Error("the pull has finished"));
    }
  }

  /**
   * Yields the chunks of `source`, and also stores them as a temporary blob. A manager that relays an uploaded layer
   * can then use this copy for its own tasks, instead of downloading the layer again. A failure to store the blob does
   * not affect the reader.
   */
  async *keepCopy(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const { log, signal } = this.#options;
    const copy = addAbortSignal(signal, new PassThrough()).on("error", () => undefined); // Ignore stream errors here, because `blobs.write` reports them.
    const writeDone = this.#track(this.blobs.write(copy, {})).catch((error: unknown) => {
      copy.destroy();
      log("debug", "failed to keep a copy of an uploaded layer", { reason: getErrorMessage(error) });
    });
    yield* copyChunks(source, copy);
    await writeDone;
  }

  /** Postpones the deletion of blobs that the leader has not assigned to this node yet. */
  keepBlobs(digests: readonly string[]): void {
    for (const digest of digests) this.#collector.recordWrite(digest);
  }

  /** Deletes expired blobs, downloads missing blobs, and periodically verifies all blobs. */
  maintain(): Promise<void> {
    return this.#maintenanceJob.request();
  }

  /** Waits until all writes to the store's directory have finished. Call this after the signal has aborted. */
  async stop(): Promise<void> {
    clearTimeout(this.#timer);
    await Promise.allSettled([...this.#pendingWork, this.#fetcher.idle()]);
    await this.#registry.close();
  }

  /** Verifies a stored blob before the engine receives it, so that a corrupt blob is replaced without failing the pull. */
  async #prepare(image: ImageItem, blob: BlobDescriptor, request: FetchRequest): Promise<void> {
    if (await this.blobs.verify(blob.digest, request.signal)) return;
    await this.#fetcher.fetch(this.#images.get(image.digest) ?? image, blob, request);
  }

  async #maintain(): Promise<void> {
    const { clock, signal } = this.#options;
    if (signal.aborted) return;
    try {
      await this.#collector.collect(this.blobs);
      await this.#replicator.check();
      if (clock.monotonic() - this.#lastVerifiedAt < verificationIntervalMs) return;
      this.#lastVerifiedAt = clock.monotonic();
      for (const { digest } of await this.blobs.list()) await this.blobs.verify(digest, signal);
    } finally {
      if (this.#collector.bytes > 0) this.#scheduleMaintenance();
    }
  }

  #scheduleMaintenance(): void {
    if (this.#options.signal.aborted) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#runInBackground(this.maintain());
    }, maintenanceIntervalMs);
  }

  async #track(work: Promise<unknown>): Promise<void> {
    this.#pendingWork.add(work);
    await work.finally(() => this.#pendingWork.delete(work));
  }

  /** Runs work in the background. Errors are only logged, because the next maintenance run repeats the work. */
  #runInBackground(work: Promise<void>): void {
    this.#track(work).catch((error: unknown) => {
      const reason = getErrorMessage(error);
      if (this.#options.signal.aborted || reason === this.#lastError) return;
      this.#lastError = reason;
      this.#options.log("warn", "failed to maintain the image store", { reason });
    });
  }
}
