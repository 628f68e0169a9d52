import { isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { hasHttpsProxyConfigured, RegistryClient } from "../../../base/io/registry-client.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import { getEngineImageName } from "../../../model/image/engine-name.ts";
import { type ImagePlatform, isDigest } from "../../../model/image/image.ts";
import {
  type CacheRequest,
  type CacheResponse,
  type CacheStep,
  imageCacheTimeouts,
} from "../../../model/registry/cache.ts";
import { parseRegistryReference } from "../../../model/registry/reference.ts";
import { listRegistryOrigins } from "../../../model/registry/settings.ts";
import type { TaskId } from "../../../model/shared/id.ts";
import type { Assignments, TaskItem } from "../../../model/task/assignment.ts";
import type { Engine, PullRequest } from "../../engine/engine.ts";
import type { CacheOutcome, PullStatus } from "../../io/images/manager.ts";
import { SharedPull } from "../../io/images/shared-pull.ts";
import type { Log } from "../../io/log.ts";
import { downloadImage } from "./cache-download.ts";
import { SourcesUnavailableError } from "./store/fetcher.ts";
import type { NodeImageStore } from "./store/store.ts";
import type { StoredImagePuller } from "./stored-images.ts";

export interface ImageCacheOptions {
  readonly store: Pick<NodeImageStore, "blobs" | "keepBlobs">;
  readonly log: Log;
  /** Aborts when the worker stops. */
  readonly signal: AbortSignal;
  assignments(): Assignments;
  /** Resolves when the condition is true. The condition is evaluated whenever the assignments change. */
  waitFor(condition: () => boolean, signal: AbortSignal): Promise<void>;
  /** Calls the leader's RPC `CacheImage`. */
  call(request: CacheRequest, signal: AbortSignal): Promise<CacheResponse>;
}

interface PullContext {
  readonly task: TaskItem;
  readonly digest: string;
  readonly signal: AbortSignal;
  onStatus(status: PullStatus): void;
}

/** These timeouts can be short, because the worker falls back to a normal pull by the engine. */
const timeoutMs = { response: 5_000, stall: 60_000, assignment: 15_000 } as const;

/**
 * Pulls images from external registries through the cluster's image store, so that only one node downloads each image.
 */
export class ImageCache {
  readonly #engine: Engine;
  readonly #puller: StoredImagePuller;
  readonly #options: ImageCacheOptions;
  /**
   * Maps a task ID to the name of the task's image in the engine. Contains only tasks whose image came from the image
   * store.
   */
  readonly #imageNamesByTask = new Map<TaskId, string>();
  /**
   * Like `#imageNamesByTask`, but for the temporary tasks of restores and volume moves. These tasks are not in the
   * assignments.
   */
  readonly #imageNamesByUnassignedTask = new WeakMap<TaskItem, string>();

  constructor(engine: Engine, puller: StoredImagePuller, options: ImageCacheOptions) {
    this.#engine = engine;
    this.#puller = puller;
    this.#options = options;
  }

  getEngineName(task: TaskItem): string | undefined {
    return this.#imageNamesByTask.get(task.id) ?? this.#imageNamesByUnassignedTask.get(task);
  }

  /**
   * Tries to pull the task's image through the cache. Throws only if the signal aborts or the engine is unavailable.
   * After any other failure, the caller must fall back to a normal pull by the engine, and `onFailure` receives the cause.
   */
  async pull(
    task: TaskItem,
    signal: AbortSignal,
    onStatus: PullContext["onStatus"],
    onFailure: (reason: string) => void,
  ): Promise<CacheOutcome> {
    const { assignments, log } = this.#options;
    const image = task.spec.ContainerSpec.Image;
    const { digest } = parseRegistryReference(image);
    this.#imageNamesByTask.delete(task.id);
    this.#imageNamesByUnassignedTask.delete(task);
    if (!isDigest(digest)) return "absent";
    const pull = { task, digest, signal, onStatus };
    const name = getEngineImageName(image, digest);
    // Check that the engine has the image, and that the leader has given this task access to it. The access check is
    // needed because all stacks share the engine's images.
    const isPresent = async (): Promise<boolean> =>
      this.#hasAccess(pull) && (await this.#engine.imageId(name)) !== undefined;
    try {
      if (!(await isPresent())) {
        if (!(await this.#addToStore(pull))) return "absent";
        const onProgress = (progress: string): void => onStatus({ progress });
        if (!(await isPresent()))
          await this.#puller.pullOnce({ image, digest }, { signal, responseTimeoutMs: undefined, onProgress });
      }
    } catch (error) {
      if (signal.aborted || isEngineError(error, "away")) throw error;
      log("warn", "failed to get an image from the image cache; pulling it directly from the registry", {
        image,
        reason: getErrorMessage(error),
      });
      onFailure(getErrorMessage(error));
      return error instanceof SourcesUnavailableError ? "unreachable" : "absent";
    }
    for (const id of this.#imageNamesByTask.keys())
      if (!assignments().has(`task/${id}`)) this.#imageNamesByTask.delete(id);
    if (assignments().has(`task/${task.id}`)) this.#imageNamesByTask.set(task.id, name);
    else this.#imageNamesByUnassignedTask.set(task, name);
    return "pulled";
  }

  #hasAccess({ task, digest }: PullContext): boolean {
    const current = this.#options.assignments().get(`task/${task.id}`) ?? task;
    return current.kind === "task" && current.storedImage === digest;
  }

  #isAssigned(pull: PullContext, blobCount = 0): boolean {
    const item = this.#options.assignments().get(`image/${pull.digest}`);
    return this.#hasAccess(pull) && item?.kind === "image" && item.blobs.length >= blobCount;
  }

  /**
   * Adds the task's image to the image store if necessary. Returns true if the task can now pull the image from the
   * store.
   */
  async #addToStore(pull: PullContext): Promise<boolean> {
    const { task, signal, onStatus } = pull;
    const { assignments, call, waitFor } = this.#options;
    const { registry, path } = parseRegistryReference(task.spec.ContainerSpec.Image);
    const origins = listRegistryOrigins(registry, (await this.#engine.info()).registries, hasHttpsProxyConfigured());
    // The leader allows a download only for a task that is assigned to this node.
    if (origins.length === 0 || !assignments().has(`task/${task.id}`)) return this.#isAssigned(pull);
    for (let waitCount = 0; ; waitCount += 1) {
      let response = await call({ taskId: task.id, step: "claim" }, signal);
      if (response.action === "getManifests") {
        const client = new RegistryClient({ origins, path, auth: task.registryAuth });
        response = await this.#download(pull, client, response.platforms);
      }
      if (response.action === "useStore") {
        const { blobCount } = response;
        await withTimeout(timeoutMs.assignment, signal, (limited) =>
          waitFor(() => this.#isAssigned(pull, blobCount), limited),
        );
        return true;
      }
      if (response.action !== "wait") return false;
      // Do not report a short wait, because each status update causes a Raft write.
      if (waitCount === 1) onStatus({ progress: `pulling image: waiting for the download on ${response.hostname}` });
    }
  }

  /**
   * Downloads the image from its registry. If the task that started the download stops, the download continues for a
   * while, because other tasks may be waiting for the image.
   */
  async #download(
    pull: PullContext,
    registry: RegistryClient,
    platforms: readonly ImagePlatform[],
  ): Promise<CacheResponse> {
    const { task, digest, signal, onStatus } = pull;
    const { store, call, signal: stopped } = this.#options;
    const send = (step: CacheStep): Promise<CacheResponse> => call({ taskId: task.id, ...step }, stopped);
    let response: CacheResponse = { action: "useEngine" };
    const run = async (request: Omit<PullRequest, "registryAuth">): Promise<void> => {
      const downloadedDigests: string[] = [];
      const leaseRenewalTimer = setInterval(() => {
        store.keepBlobs(downloadedDigests);
        send({ step: "renew" }).catch(() => undefined); // Ignore errors. A renewal can fail during a leader change, but the next renewal will succeed.
      }, imageCacheTimeouts.renewMs);
      try {
        response = await downloadImage({
          ...{ digest, platforms, registry, downloaded: downloadedDigests, blobs: store.blobs, call: send },
          signal: AbortSignal.any([request.signal, stopped]),
          onProgress: (event) => request.onProgress?.(event),
        });
      } finally {
        clearInterval(leaseRenewalTimer);
        // Release the download lease. If this request fails, the lease simply expires.
        if (response.action !== "useStore")
          send({ step: "release", hasFailed: !signal.aborted }).catch(() => undefined);
      }
    };
    const download = new SharedPull({ stallMs: timeoutMs.stall, run });
    download.done.catch(() => undefined); // Prevent an unhandled rejection. Callers receive the error from `join`.
    const onProgress = (progress: string): void => onStatus({ progress });
    await download.join({ signal, responseTimeoutMs: timeoutMs.response, onProgress });
    return response;
  }
}
