import { assertPresent } from "../../../base/assert.ts";
import { backoffDelay } from "../../../base/backoff.ts";
import type { Clock, Instant } from "../../../base/clock.ts";
import { EngineError, isEngineError } from "../../../base/docker/error.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { wait } from "../../../base/io/wait.ts";
import { getEngineImageName, isEngineImageName } from "../../../model/image/engine-name.ts";
import { pullLabel } from "../../../model/labels/service.ts";
import { isDiskFullError } from "../../../model/node/full-disk.ts";
import { getCredentialsHint, getRegistry } from "../../../model/service/registry-auth.ts";
import type { TaskSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import type { Engine } from "../../engine/engine.ts";
import { disposable } from "./cleaner.ts";
import { ImagePuller } from "./puller.ts";
import { isRateLimitError } from "./rate-limits.ts";
import { PullTimeoutError } from "./shared-pull.ts";

/**
 * The status of a task's image pull. Each status completely replaces the previous status, so omitting a field clears
 * it.
 */
export interface PullStatus {
  readonly progress?: string;
  readonly warning?: string;
}

/**
 * The result of pulling through the image cache. "unreachable" means that the cluster has the image, but the nodes that
 * store it are unreachable. A later attempt may succeed in that case.
 */
export type CacheOutcome = "pulled" | "unreachable" | "absent";

/** The sources of images other than registries. The cluster's image store provides them. */
export interface ImageSources {
  /** Pulls the images that users have pushed to the cluster. */
  readonly pushed: {
    pull(
      reference: { image: string; digest: string },
      signal: AbortSignal,
      onStatus: PullContext["onStatus"],
    ): Promise<void>;
  };
  /** Pulls the images of external registries through the cluster. */
  readonly cache:
    | {
        pull(
          task: TaskItem,
          signal: AbortSignal,
          onStatus: PullContext["onStatus"],
          onFailure: (reason: string) => void,
        ): Promise<CacheOutcome>;
        /** Returns the image's name in the engine, if the task's image came from the cache. */
        getEngineName(task: TaskItem): string | undefined;
      }
    | undefined;
}

/** `onNewImage` receives the ID of each image that the engine pulls from one of the sources. */
export type ImageSourceFactory = (onNewImage: (id: string) => void) => ImageSources;

interface PullContext {
  readonly task: TaskItem;
  readonly signal: AbortSignal;
  onStatus(status: PullStatus): void;
}

/** How long a task waits for the registry's first response if its image is already cached on the node. */
const responseTimeoutMs = {
  newVersion: 60_000,
  /**
   * This timeout applies after a failed pull, and to images that were built locally. It is short, so that an
   * unreachable registry does not delay every task start.
   */
  short: 3_000,
} as const;
/**
 * How long a pull may go without progress before it is restarted. The limit doubles with each retry, because some
 * engines report no progress while they extract a large layer.
 */
const stallTimeoutRangeMs = { first: 5 * 60_000, max: 24 * 3_600_000 } as const;
/**
 * The maximum number of entries in `#tagChecks`. Evicting an entry is harmless: it causes just one extra request to the
 * registry.
 */
const maxRecordedTagChecks = 1_000;
/** The delay before retrying a cached image whose nodes are unreachable but not yet marked as down. */
const cacheRetryMs = 5_000;

/**
 * Ensures that task images are present on this node. An image tag is pulled once for each version of a service. If that
 * pull fails, the task uses the node's existing copy of the image and gets a warning. Tasks can therefore restart while
 * the registry is unavailable.
 */
export class ImageManager {
  readonly #engine: Engine;
  readonly #clock: Pick<Clock, "now">;
  readonly #puller: ImagePuller;
  readonly #sources: ImageSources | undefined;
  readonly #removeUnusedImages: () => Promise<void>;
  readonly #inspections = new Map<string, Promise<string | undefined>>();
  /**
   * For each image that was pulled for a task, the time when it was last needed, keyed by image ID. Images that users
   * pulled are not included.
   */
  readonly pulled = new Map<string, Instant>();
  /** Records the last pull of each service's image tag: the task spec at that time, and whether the pull failed. */
  readonly #tagChecks = new Map<ServiceId, { readonly spec: TaskSpec; readonly hasFailed: boolean }>();

  constructor(
    engine: Engine,
    clock: Pick<Clock, "now">,
    createSources?: ImageSourceFactory,
    removeUnusedImages: () => Promise<void> = async () => {},
  ) {
    this.#removeUnusedImages = removeUnusedImages;
    this.#engine = engine;
    this.#clock = clock;
    const onNewImage = (id: string): void => void this.pulled.set(id, clock.now());
    this.#puller = new ImagePuller(engine, onNewImage);
    this.#sources = createSources?.(onNewImage);
  }

  /** Returns the name of the task's image in the engine. Call this after `ensure`. */
  getEngineName(task: TaskItem): string {
    return this.#sources?.cache?.getEngineName(task) ?? getPrimaryName(task);
  }

  /**
   * Ensures that the task's image is on the node. Throws an EngineError of kind "refused" if the image is missing and
   * cannot be pulled.
   */
  async ensure(task: TaskItem, signal: AbortSignal, onStatus: PullContext["onStatus"] = () => {}): Promise<void> {
    const context = { task, signal, onStatus };
    const image = task.spec.ContainerSpec.Image;
    const pushedImage = getPushedImageDigest(task);
    if (pushedImage === undefined) await rejectStoredImage(this.#engine, image);
    const id = await this.#inspect(this.getEngineName(task));
    this.#setLastUse(id, task);
    if (pushedImage !== undefined) {
      const { pushed } = assertPresent(this.#sources, "the image store");
      if (id === undefined) {
        await this.#retryIfDiskFull(signal, () => pushed.pull({ image, digest: pushedImage }, signal, onStatus));
        if (task.previewId !== undefined) await this.#recordUse(task);
      }
    } else if (id === undefined)
      return onStatus(await this.#retryIfDiskFull(signal, () => this.#pullMissingImage(context)));
    else if (this.#needsRefresh(task)) return await this.#refresh(context, id);
    onStatus({});
  }

  /** If the pull runs out of space, removes the unused images. Then pulls again if any image was removed. */
  async #retryIfDiskFull<Result>(signal: AbortSignal, pull: () => Promise<Result>): Promise<Result> {
    // The cleanup for a concurrent pull may remove the images first.
    const imagesBefore = [...this.pulled.keys()];
    try {
      return await pull();
    } catch (error) {
      if (signal.aborted || !isDiskFullError(getErrorMessage(error))) throw error;
      await abortable(this.#removeUnusedImages(), signal);
      if (imagesBefore.every((id) => this.pulled.has(id))) throw error;
      return await pull();
    }
  }

  /** Inspects the image. Concurrent tasks share one request. */
  #inspect(image: string): Promise<string | undefined> {
    const inspection =
      this.#inspections.get(image) ?? this.#engine.imageId(image).finally(() => void this.#inspections.delete(image));
    this.#inspections.set(image, inspection);
    return inspection;
  }

  /**
   * Returns true if an image that is already on the node must be pulled again. An image that is pinned by digest never
   * changes. A tag, however, may have moved to another image since the previous version of the service.
   */
  #needsRefresh(task: TaskItem): boolean {
    if (task.spec.ContainerSpec.Image.includes("@")) return false;
    const policy = task.serviceLabels[pullLabel];
    return policy === undefined ? this.#getLastTagCheckOutcome(task) !== "succeeded" : policy === "always";
  }

  /**
   * Pulls an image that is not on the node, using the cluster's image cache if possible. If a pull is rate-limited or
   * stalls, it is retried until the task is stopped. Returns the final status of the pull.
   */
  async #pullMissingImage(context: PullContext): Promise<PullStatus> {
    const { task, signal, onStatus } = context;
    const image = task.spec.ContainerSpec.Image;
    let retryStatus: PullStatus = {};
    let fallbackStatus: PullStatus = {};
    let cacheFailure = "";
    const onCacheFailure = (reason: string): void => {
      cacheFailure = reason;
      fallbackStatus = { warning: `pulled from the registry, because the image cache failed: ${reason}` };
    };
    for (let stallCount = 0; ; ) {
      const cached = await this.#sources?.cache?.pull(
        task,
        signal,
        (status) => onStatus({ ...retryStatus, ...status }),
        onCacheFailure,
      );
      if (cached === "pulled") {
        await this.#recordUse(task);
        return {};
      }
      // Another node may have cached the image during the backoff.
      if (await this.#awaitBackoff(context)) continue;
      try {
        await this.#puller.pull(task, undefined, {
          signal,
          responseTimeoutMs: undefined,
          stallMs: backoffDelay(stallTimeoutRangeMs, stallCount),
          onProgress: (progress) => onStatus({ ...retryStatus, progress }),
        });
        this.#recordTagCheck(task, false);
        return fallbackStatus;
      } catch (error) {
        if (signal.aborted || isEngineError(error, "away")) throw error;
        if (isRateLimitError(error)) continue;
        if (cached === "unreachable" && !(error instanceof PullTimeoutError)) {
          retryStatus = { warning: `waiting for the image cache or the registry: ${getErrorMessage(error)}` };
          onStatus(retryStatus);
          await wait(cacheRetryMs, signal);
          continue;
        }
        if (!(error instanceof PullTimeoutError)) {
          // The cache would have the image even if the registry is unavailable, so a full disk is the cause to fix.
          const cause = isDiskFullError(cacheFailure) ? new Error(cacheFailure) : error;
          throw new EngineError("refused", describeMissingImage(task, cause), error);
        }
        stallCount += 1;
        retryStatus = { warning: `restarted the pull of ${image}: ${error.message}` };
        onStatus(retryStatus);
      }
    }
  }

  /** Updates the time at which the task's image was last needed, so that the image cleaner does not remove it. */
  async #recordUse(task: TaskItem): Promise<void> {
    this.#setLastUse(await this.#inspect(this.getEngineName(task)), task);
  }

  #setLastUse(id: string | undefined, task: TaskItem): void {
    const isDisposable = task.previewId !== undefined && getPushedImageDigest(task) !== undefined;
    if (id !== undefined && this.pulled.has(id)) this.pulled.set(id, isDisposable ? disposable : this.#clock.now());
  }

  /** Waits for the registry's rate limit backoff to expire. Returns false if no backoff was active. */
  async #awaitBackoff({ task, signal, onStatus }: PullContext): Promise<boolean> {
    if (this.#puller.backoffFor(task) === undefined) return false;
    for (let backoff = this.#puller.backoffFor(task); backoff; backoff = this.#puller.backoffFor(task)) {
      onStatus({
        warning: `registry rate limit reached, retrying the pull after ${formatWaitTime(backoff.delayMs)}: ${backoff.reason}`,
      });
      await wait(Math.ceil(backoff.until - performance.now()), signal);
    }
    return true;
  }

  async #refresh({ task, signal, onStatus }: PullContext, id: string): Promise<void> {
    const image = task.spec.ContainerSpec.Image;
    const digest = await this.#engine.registryDigest(image);
    // A failed pull is expected for an image that was built or loaded on the node. Its name usually includes no
    // registry, so the engine tries to pull it from Docker Hub.
    const isLocalBuild = digest === undefined && getRegistry(image) === "docker.io";
    const useShortTimeout = isLocalBuild || this.#getLastTagCheckOutcome(task) === "failed";
    try {
      const backoff = this.#puller.backoffFor(task);
      if (backoff !== undefined) throw new EngineError("refused", backoff.reason);
      await this.#retryIfDiskFull(signal, () =>
        this.#puller.pull(task, id, {
          signal,
          responseTimeoutMs: responseTimeoutMs[useShortTimeout ? "short" : "newVersion"],
          stallMs: stallTimeoutRangeMs.first,
          onProgress: (progress) => onStatus({ progress }),
        }),
      );
    } catch (error) {
      if (signal.aborted) throw error;
      // Ping the engine to distinguish an engine outage from a registry outage. The ping throws if the engine is
      // unavailable.
      if (isEngineError(error, "away")) await this.#engine.ping();
      if (!isLocalBuild) {
        this.#recordTagCheck(task, true);
        const cached = digest === undefined ? `${image} (ID ${id})` : `${image}@${digest}`;
        return onStatus({ warning: describeFallback(task, cached, error) });
      }
    }
    this.#recordTagCheck(task, false);
    onStatus({});
  }

  /** Returns the outcome of the last pull for the same service and task spec. */
  #getLastTagCheckOutcome({ serviceId, spec }: TaskItem): "succeeded" | "failed" | undefined {
    const check = this.#tagChecks.get(serviceId);
    if (check === undefined || !isSame(check.spec, spec)) return undefined;
    return check.hasFailed ? "failed" : "succeeded";
  }

  #recordTagCheck({ serviceId, spec }: TaskItem, hasFailed: boolean): void {
    this.#tagChecks.delete(serviceId);
    const [oldest] = this.#tagChecks.keys();
    if (oldest !== undefined && this.#tagChecks.size >= maxRecordedTagChecks) this.#tagChecks.delete(oldest);
    this.#tagChecks.set(serviceId, { spec, hasFailed });
  }
}

/**
 * Returns the digest of the task's image, but only if a user pushed the image to the cluster's image store instead of a
 * registry.
 */
function getPushedImageDigest({ storedImage, isImageCached }: TaskItem): string | undefined {
  return isImageCached === true ? undefined : storedImage;
}

/**
 * Throws an EngineError of kind "refused" if the reference resolves to an image that came from the cluster's image
 * store. Call this for every task that has not been given access to a stored image. Otherwise the task could use
 * another stack's image, because all stacks share the engine's images.
 */
async function rejectStoredImage(engine: Pick<Engine, "imageNames">, image: string): Promise<void> {
  const looksLikeImageId = /^(sha256:)?[0-9a-f]+$/.test(image);
  const names = looksLikeImageId ? await engine.imageNames(image) : [image];
  if (names.length === 0 || !names.every(isEngineImageName)) return;
  const hint = "to use an image from the image store, specify the name that it was pushed with";
  throw new EngineError("refused", `No such image: ${image} (${hint})`);
}

function getPrimaryName(task: TaskItem): string {
  const [image, digest] = [task.spec.ContainerSpec.Image, getPushedImageDigest(task)];
  return digest === undefined ? image : getEngineImageName(image, digest);
}

/**
 * Returns the error message for a missing image. It starts with Docker's own message, because clients match on that
 * text.
 */
function describeMissingImage(task: TaskItem, error: unknown): string {
  return `No such image: ${task.spec.ContainerSpec.Image} (pull: ${getErrorMessage(error)})${formatCredentialsHint(task, error)}`;
}

/**
 * Returns the warning for a task that uses the node's existing image after a failed pull. The cause of the failure
 * comes last in the warning, because the docker CLI truncates long task errors.
 */
function describeFallback(task: TaskItem, cached: string, error: unknown): string {
  return `pull failed, using cached image ${cached}: ${getErrorMessage(error)}${formatCredentialsHint(task, error)}`;
}

function formatCredentialsHint({ registryAuth }: TaskItem, error: unknown): string {
  const hint = getCredentialsHint(getErrorMessage(error));
  return registryAuth === undefined && hint !== undefined ? ` - ${hint}` : "";
}
