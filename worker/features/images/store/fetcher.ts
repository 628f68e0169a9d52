import type { Duplex } from "node:stream";
import { backoffDelay } from "../../../../base/backoff.ts";
import { formatWaitTime } from "../../../../base/duration.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import { abortable } from "../../../../base/io/abortable.ts";
import { wait } from "../../../../base/io/wait.ts";
import type { ImageItem } from "../../../../model/image/items.ts";
import type { GetBlobRequest } from "../../../../model/image/node-protocol.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { Log } from "../../../io/log.ts";
import {
  BlobMismatchError,
  type BlobStore,
  BlobWriteError,
  isMissingOrCorruptBlobError,
  type StoredBlob,
} from "./blob-store.ts";

export interface BlobFetcherOptions {
  readonly store: BlobStore;
  readonly log: Log;
  /** Opens a download channel. The signal closes the channel. */
  open(source: NodeId, request: GetBlobRequest, signal: AbortSignal): Promise<Duplex>;
}

export interface FetchRequest {
  readonly signal: AbortSignal;
  /** Called with the number of bytes that have arrived. */
  onProgress?(bytes: number): void;
}

/** Thrown if a node that might have the blob is unreachable. A later attempt may succeed. */
export class SourcesUnavailableError extends Error {
  override readonly name = "SourcesUnavailableError";
}

interface Download {
  readonly image: string;
  readonly done: Promise<void>;
  readonly requests: Set<FetchRequest>;
  readonly cancel: AbortController;
}

/** A source that sends nothing for this long is treated as unreachable. */
const stallTimeoutMs = 30_000;
/**
 * If a transfer is interrupted after at least `minBytes`, it is resumed from the same node. A shorter transfer starts
 * over from the next node, which is faster than waiting to resume. Interruptions are normal, because a leader change
 * closes all channels.
 */
export const resumeSettings = { minBytes: 8 * 1024 * 1024, attempts: 6, delayMs: { first: 250, max: 8_000 } } as const;

/** Downloads blobs from other nodes into the blob store. Concurrent requests for a blob share one download. */
export class BlobFetcher {
  readonly #options: BlobFetcherOptions;
  readonly #downloads = new Map<string, Download>();
  /** All unfinished downloads, including canceled downloads that are still deleting their partial files. */
  readonly #unfinishedDownloads = new Set<Promise<void>>();

  constructor(options: BlobFetcherOptions) {
    this.#options = options;
  }

  /** Resolves when the blob is in the store. The download is canceled if all requests for the blob are canceled. */
  async fetch(image: ImageItem, blob: StoredBlob, request: FetchRequest): Promise<void> {
    request.signal.throwIfAborted();
    const download = this.#downloads.get(blob.digest) ?? this.#start(image, blob);
    download.requests.add(request);
    try {
      return await abortable(download.done, request.signal);
    } catch (error) {
      if (request.signal.aborted || download.image === image.digest) throw error;
    } finally {
      download.requests.delete(request);
      if (download.requests.size === 0) {
        this.#forget(blob, download.cancel);
        download.cancel.abort(new Error("the blob is no longer needed"));
      }
    }
    // The failed download was started for another image that shares this layer. Try again, because this image may be
    // available from different nodes.
    await this.fetch(image, blob, request);
  }

  async idle(): Promise<void> {
    await Promise.allSettled(this.#unfinishedDownloads);
  }

  #start(image: ImageItem, blob: StoredBlob): Download {
    const [cancel, requests] = [new AbortController(), new Set<FetchRequest>()];
    const onProgress = (bytes: number): void => {
      for (const request of requests) request.onProgress?.(bytes);
    };
    const done = this.#download(image, blob, { signal: cancel.signal, onProgress }).finally(() => {
      this.#forget(blob, cancel);
      this.#unfinishedDownloads.delete(done);
    });
    const download = { image: image.digest, done, requests, cancel };
    this.#downloads.set(blob.digest, download);
    this.#unfinishedDownloads.add(done);
    return download;
  }

  #forget({ digest }: StoredBlob, cancel: AbortController): void {
    if (this.#downloads.get(digest)?.cancel === cancel) this.#downloads.delete(digest);
  }

  async #download(image: ImageItem, blob: StoredBlob, request: FetchRequest): Promise<void> {
    const { store, log } = this.#options;
    if ((await store.sizeOf(blob.digest)) === blob.size) return;
    const reasons: string[] = [];
    let isMissingOrCorruptOnAllSources = true;
    for (const source of image.sources) {
      try {
        await store.write(this.#receive(source, { image: image.digest, digest: blob.digest }, request), blob);
        return;
      } catch (error) {
        if (request.signal.aborted || error instanceof BlobWriteError) throw error;
        const reason = getErrorMessage(error);
        log("debug", "failed to download a blob", { blob: blob.digest, node: source, reason });
        reasons.push(`node ${source}: ${reason}`);
        isMissingOrCorruptOnAllSources &&= isMissingOrCorruptBlobError(error) || error instanceof BlobMismatchError;
      }
    }
    const details = reasons.length === 0 ? "" : ` (${reasons.join("; ")})`;
    if (!isMissingOrCorruptOnAllSources)
      throw new SourcesUnavailableError(`failed to download blob ${blob.digest}${details}`);
    throw new Error(`no node has an intact copy of blob ${blob.digest}: push the image again${details}`);
  }

  /**
   * Yields the blob's bytes. All bytes come from a single node, so that a digest mismatch can be attributed to that
   * node.
   */
  async *#receive(source: NodeId, body: GetBlobRequest, request: FetchRequest): AsyncGenerator<Buffer> {
    const { signal, onProgress } = request;
    for (let offset = 0, failures = 0; ; failures += 1) {
      try {
        for await (const chunk of this.#transfer(source, offset === 0 ? body : { ...body, offset }, signal)) {
          offset += chunk.length;
          failures = 0;
          onProgress?.(offset);
          yield chunk;
        }
        return;
      } catch (error) {
        const canResume = offset >= resumeSettings.minBytes && failures < resumeSettings.attempts;
        if (!canResume || isMissingOrCorruptBlobError(error) || error instanceof StallError) throw error;
        await wait(backoffDelay(resumeSettings.delayMs, failures), signal);
      }
    }
  }

  async *#transfer(source: NodeId, body: GetBlobRequest, outer: AbortSignal): AsyncGenerator<Buffer> {
    const stallController = new AbortController();
    const signal = AbortSignal.any([outer, stallController.signal]);
    const timer = setTimeout(
      () => stallController.abort(new StallError(`no data for ${formatWaitTime(stallTimeoutMs)}`)),
      stallTimeoutMs,
    );
    let stream: Duplex | undefined;
    try {
      stream = await this.#options.open(source, body, signal);
      stream.end();
      for await (const chunk of stream) {
        timer.refresh();
        yield chunk as Buffer; // The chunks are Buffers, because no encoding is set.
      }
    } catch (error) {
      throw signal.aborted ? signal.reason : error;
    } finally {
      clearTimeout(timer);
      stream?.destroy();
    }
  }
}

class StallError extends Error {
  override readonly name = "StallError";
}
