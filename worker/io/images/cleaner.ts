import type { Instant } from "../../../base/clock.ts";
import { isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { wait } from "../../../base/io/wait.ts";
import { isEngineImageName } from "../../../model/image/engine-name.ts";
import type { Engine } from "../../engine/engine.ts";
import type { Log } from "../log.ts";
import { getDiskSpace } from "../usage/disk-space.ts";

export interface ImageCleanerOptions {
  readonly engine: Pick<Engine, "info" | "imageId" | "imageNames" | "untagImage" | "removeImage">;
  /**
   * The IDs of the images that were pulled for tasks, and when each image was last needed. The cleaner deletes an image
   * from this map when it removes the image.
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

const periodMs = 60_000;
/** Images are removed until usage is this far below the limit, to leave space for the next image. */
const margin = 0.05;

/**
 * Keeps old images from filling the engine's disk. Removes unused images that were pulled for tasks, least recently
 * needed first. Images that users pulled are kept.
 */
export class ImageCleaner {
  readonly #options: ImageCleanerOptions;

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
        // Not fatal, because the cleanup runs again in a minute. The same error is logged only once.
        const isNewError = getErrorMessage(error) !== lastError && !isEngineError(error, "away");
        lastError = getErrorMessage(error);
        if (isNewError) this.#options.log("warn", "failed to remove unused images", { reason: lastError });
      }
      await wait(periodMs, signal).catch(() => undefined); // Rejects only when the signal aborts, which ends the loop.
    }
  }

  async clean(): Promise<void> {
    const { engine, pulled, neededImages, limit, usageOf = getDiskUsage, log } = this.#options;
    if (pulled.size === 0) return;
    const { directory } = await engine.info();
    const before = await usageOf(directory);
    if (before <= limit()) return;
    const failures: unknown[] = [];
    const keptImages = new Set(await Promise.all([...neededImages()].map((name) => engine.imageId(name))));
    for (const [image, neededAt] of [...pulled].sort(([, left], [, right]) => left - right)) {
      const isNeededAgain = pulled.get(image) !== neededAt;
      if (keptImages.has(image) || isNeededAgain) continue;
      try {
        // An image that was pushed under several names has several tags, which would prevent its removal.
        const names = await engine.imageNames(image);
        if (names.length > 1 && names.every(isEngineImageName)) for (const name of names) await engine.untagImage(name);
        await engine.removeImage(image);
      } catch (error) {
        if (isEngineError(error, "away")) throw error;
        // A conflict means that a stopped container still uses the image, or that it has another tag.
        if (!isEngineError(error, "conflict")) failures.push(error);
        continue;
      }
      pulled.delete(image);
      const now = await usageOf(directory);
      log("info", "removed an unused image to free disk space", { image, before, now });
      if (now <= limit() - margin) return;
    }
    if (failures.length > 0) throw failures[0];
  }
}

async function getDiskUsage(directory: string): Promise<number> {
  const { used, size } = await getDiskSpace(directory);
  return used / size;
}
