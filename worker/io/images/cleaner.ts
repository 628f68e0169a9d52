import type { Instant } from "../../../base/clock.ts";
import { isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { wait } from "../../../base/io/wait.ts";
import { isEngineImageName } from "../../../model/image/engine-name.ts";
import type { Engine } from "../../engine/engine.ts";
import { getDiskSpace } from "../host/disk-space.ts";
import type { Log } from "../log.ts";

export interface ImageCleanerOptions {
  readonly engine: Pick<Engine, "info" | "imageId" | "imageNames" | "untagImage" | "removeImage">;
  /**
   * For each image that was pulled for a task, the time when it was last needed, keyed by image ID. When the cleaner
   * removes an image, it also deletes the entry from this map.
   */
  readonly pulled: Map<string, Instant>;
  /** Returns the names of the images that this node's tasks use or will use. */
  readonly neededImages: () => ReadonlySet<string>;
  /** Images are removed when disk usage exceeds this fraction. */
  readonly limit: () => number;
  /** Returns the used fraction of the disk that contains the directory. */
  readonly usageOf?: (directory: string) => Promise<number>;
  readonly log: Log;
}

/** The last use of an image that was pushed for a preview. Such an image is removed even if the disk has space. */
export const disposable: Instant = -1;

const cleanupIntervalMs = 60_000;
/** Images are removed until usage is this far below the limit, to leave space for the next image. */
const diskUsageMargin = 0.05;

/**
 * Prevents old images from filling the engine's disk. The cleaner removes unused images that were pulled for tasks,
 * starting with the image that has been unused the longest. It never removes images that users pulled.
 */
export class ImageCleaner {
  readonly #options: ImageCleanerOptions;
  #fullCleanup: Promise<void> | undefined;

  constructor(options: ImageCleanerOptions) {
    this.#options = options;
  }

  /** Cleans up every minute until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    let lastError = "";
    while (!signal.aborted) {
      try {
        await this.clean();
      } catch (error) {
        // The error is not fatal, because the cleanup runs again in a minute. Do not log the same error twice in a row.
        const isNewError = getErrorMessage(error) !== lastError && !isEngineError(error, "away");
        lastError = getErrorMessage(error);
        if (isNewError) this.#options.log("warn", "failed to remove unused images", { reason: lastError });
      }
      await wait(cleanupIntervalMs, signal).catch(() => undefined); // The wait rejects only when the signal aborts. The loop then ends anyway, so ignore the error.
    }
  }

  /**
   * Removes all unused images after a pull has run out of space, unless the cleanup is disabled. The space that the pull
   * needs is unknown, and each further attempt would download the image again. Never rejects.
   */
  async removeAllUnused(): Promise<void> {
    const { limit, log } = this.#options;
    if (limit() >= 1) return;
    this.#fullCleanup ??= this.clean(() => 0)
      .catch((error: unknown) => log("warn", "failed to remove unused images", { reason: getErrorMessage(error) }))
      .finally(() => {
        this.#fullCleanup = undefined;
      });
    await this.#fullCleanup;
  }

  async clean(limit: () => number = this.#options.limit): Promise<void> {
    const { engine, pulled, neededImages, usageOf = getDiskUsage, log } = this.#options;
    if (pulled.size === 0) return;
    const { directory } = await engine.info();
    const before = await usageOf(directory);
    let needsSpace = before > limit();
    if (!needsSpace && (limit() >= 1 || ![...pulled.values()].includes(disposable))) return;
    const failures: unknown[] = [];
    const keptImages = new Set(await Promise.all([...neededImages()].map((name) => engine.imageId(name))));
    for (const [image, neededAt] of [...pulled].sort(([, left], [, right]) => left - right)) {
      if (!needsSpace && neededAt !== disposable) break;
      const isNeededAgain = pulled.get(image) !== neededAt;
      if (keptImages.has(image) || isNeededAgain) continue;
      try {
        // If the image was pushed under several names, remove its tags first. The engine refuses to remove an image
        // that has several tags.
        const names = await engine.imageNames(image);
        if (names.some((name) => neededImages().has(name))) continue; // A new use does not change `disposable`.
        if (names.length > 1 && names.every(isEngineImageName)) for (const name of names) await engine.untagImage(name);
        await engine.removeImage(image);
      } catch (error) {
        if (isEngineError(error, "away")) throw error;
        // Ignore a conflict. It means that a stopped container still uses the image, or that the image has another tag.
        if (!isEngineError(error, "conflict")) failures.push(error);
        continue;
      }
      pulled.delete(image);
      const now = await usageOf(directory);
      log("info", "removed an unused image to free disk space", { image, before, now });
      needsSpace &&= now > limit() - diskUsageMargin;
    }
    if (failures.length > 0) throw failures[0];
  }
}

async function getDiskUsage(directory: string): Promise<number> {
  const { used, size } = await getDiskSpace(directory);
  return used / size;
}
