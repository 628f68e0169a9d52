import { backoffDelay } from "../../../../base/backoff.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import { CoalescedJob } from "../../../../base/io/coalesced-job.ts";
import { digestJson } from "../../../../base/io/digest.ts";
import { wait } from "../../../../base/io/wait.ts";
import type { ImageItem } from "../../../../model/image/items.ts";
import type { ImageCopy, ImageStoreQuery, ImageStoreReport } from "../../../../model/image/node-protocol.ts";
import { limits } from "../../../../model/shared/limit.ts";
import type { Log } from "../../../io/log.ts";
import type { BlobStore } from "./blob-store.ts";
import type { BlobFetcher } from "./fetcher.ts";

export interface ReplicatorOptions {
  readonly store: Pick<BlobStore, "list">;
  readonly fetcher: Pick<BlobFetcher, "fetch">;
  readonly log: Log;
  readonly signal: AbortSignal;
}

interface ReplicationTarget {
  item: ImageItem;
  /** The state of this node's copy of the image. Undefined until the files have been checked. */
  copy?: ImageCopy;
  failures: number;
  retryTimer?: NodeJS.Timeout;
  readonly cancel: AbortController;
}

/**
 * These limits keep a node well below the maximum number of open channels, even if the node has to download many
 * images.
 */
const concurrency = { images: 4, blobsPerImage: 3 } as const;
const retryMs = { first: 1_000, max: 60_000 } as const;

/** Keeps a complete copy of each image that the leader has assigned to this node, and reports the state of each copy. */
export class Replicator {
  readonly #options: ReplicatorOptions;
  readonly #targets = new Map<string, ReplicationTarget>();
  /**
   * The images that are waiting to be downloaded. The most recently queued image is downloaded first, because a push
   * may be waiting for it.
   */
  readonly #queue = new Set<ReplicationTarget>();
  readonly #activeTargets = new Set<ReplicationTarget>();
  readonly #checkJob = new CoalescedJob(() => this.#checkFiles());
  /** Signals that the report may have changed. The controller is aborted and replaced on every change. */
  #changeController = new AbortController();

  constructor(options: ReplicatorOptions) {
    this.#options = options;
    options.signal.addEventListener("abort", () => this.setTargets([]), { once: true });
  }

  /** Sets the images that this node must store. Call `check` afterwards to start downloading the new images. */
  setTargets(items: readonly ImageItem[]): void {
    const digests = new Set(items.map(({ digest }) => digest));
    for (const [digest, target] of this.#targets) {
      if (digests.has(digest)) continue;
      this.#targets.delete(digest);
      this.#queue.delete(target);
      clearTimeout(target.retryTimer);
      target.cancel.abort(new Error("the image is no longer assigned to this node"));
    }
    for (const item of items) {
      const target = this.#targets.get(item.digest) ?? { item, failures: 0, cancel: new AbortController() };
      const hasChanged = target.item !== item;
      target.item = item;
      this.#targets.set(item.digest, target);
      // Retry a failed image now, because it may be available from other nodes.
      if (hasChanged && target.copy?.state === "failed") this.#enqueue(target);
    }
    this.#notify();
  }

  /** Checks which blobs of the assigned images are missing on disk, and starts downloading them. */
  check(): Promise<void> {
    return this.#checkJob.request();
  }

  /** Returns the report as soon as its version differs from `knownVersion`, or after `waitMs` at the latest. */
  async report({ knownVersion, waitMs }: ImageStoreQuery): Promise<ImageStoreReport> {
    await this.check();
    const deadline = performance.now() + waitMs;
    for (;;) {
      const images = [...this.#targets.values()].flatMap(({ copy }) => copy ?? []);
      const version = digestJson(images);
      const remainingMs = deadline - performance.now();
      if (version !== knownVersion || remainingMs <= 0 || this.#options.signal.aborted) return { version, images };
      await wait(Math.ceil(remainingMs), this.#changeController.signal).catch(() => undefined); // The wait is aborted early if the report changes.
    }
  }

  async #checkFiles(): Promise<void> {
    // Skip images that are being downloaded. Their downloads could finish while the directory is being listed, and the
    // listing would then be outdated.
    const targets = [...this.#targets.values()].filter((target) => !this.#activeTargets.has(target));
    const copies = new Map(targets.map((target) => [target, target.copy]));
    if (targets.length === 0) return;
    const sizes = new Map((await this.#options.store.list()).map(({ digest, size }) => [digest, size]));
    for (const [target, copy] of copies) {
      if (target.copy !== copy || target.cancel.signal.aborted) continue;
      if (target.item.blobs.every(({ digest, size }) => sizes.get(digest) === size))
        this.#setComplete(target, target.item);
      else if (copy === undefined || copy.state === "complete") {
        target.copy = { digest: target.item.digest, state: "fetching" };
        this.#enqueue(target);
      }
    }
    this.#notify();
  }

  #setComplete(target: ReplicationTarget, { digest, blobs }: ImageItem): void {
    target.copy = { digest, state: "complete", blobCount: blobs.length };
    target.failures = 0;
    clearTimeout(target.retryTimer);
    this.#queue.delete(target);
  }

  #enqueue(target: ReplicationTarget): void {
    clearTimeout(target.retryTimer);
    this.#queue.add(target);
    this.#startNext();
  }

  #startNext(): void {
    for (const target of [...this.#queue].reverse()) {
      if (this.#activeTargets.size >= concurrency.images) return;
      if (this.#activeTargets.has(target)) continue;
      this.#queue.delete(target);
      this.#activeTargets.add(target);
      void this.#replicate(target);
    }
  }

  async #replicate(target: ReplicationTarget): Promise<void> {
    const { item, cancel } = target;
    const blobs = [...item.blobs];
    const errors: unknown[] = [];
    // Continue with the remaining blobs after an error, because each downloaded blob still adds redundancy.
    const fetchBlobs = async (): Promise<void> => {
      for (let blob = blobs.shift(); blob !== undefined; blob = blobs.shift())
        await this.#options.fetcher.fetch(item, blob, { signal: cancel.signal }).catch((error) => errors.push(error));
    };
    await Promise.all(Array.from({ length: concurrency.blobsPerImage }, fetchBlobs));
    this.#activeTargets.delete(target);
    if (errors.length === 0) this.#setComplete(target, item);
    else if (target.item !== item && !cancel.signal.aborted) this.#queue.add(target);
    else if (!cancel.signal.aborted) this.#setFailed(target, getErrorMessage(errors[0]));
    this.#notify();
    this.#startNext();
  }

  #setFailed(target: ReplicationTarget, reason: string): void {
    const { digest } = target.item;
    const error = reason.slice(0, limits.reportedTextMax);
    if (error !== target.copy?.error)
      this.#options.log("warn", "failed to copy an image to this node", { image: digest, reason });
    target.copy = { digest, state: "failed", error };
    target.retryTimer = setTimeout(() => this.#enqueue(target), backoffDelay(retryMs, target.failures));
    target.failures += 1;
  }

  #notify(): void {
    this.#changeController.abort();
    this.#changeController = new AbortController();
  }
}
