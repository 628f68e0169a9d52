import type { Instant } from "../../base/clock.ts";
import { isEngineError } from "../../base/docker/error.ts";
import { getErrorMessage } from "../../base/error.ts";
import { wait } from "../../base/io/wait.ts";
import type { Engine } from "../engine/engine.ts";
import type { Log } from "./log.ts";
import { diskSpaceOf } from "./usage/disk-space.ts";

export interface ImageCleanerOptions {
  readonly engine: Pick<Engine, "info" | "imageId" | "removeImage">;
  /**
   * Ids of the images that were pulled for tasks, and when a task last needed each. The cleaner deletes removed images
   * from this map.
   */
  readonly pulled: Map<string, Instant>;
  /** Names of the images that tasks of this node use or will use. */
  readonly wanted: () => ReadonlySet<string>;
  /** Images are removed when more than this share of the disk is in use. */
  readonly limit: () => number;
  /** Share of the disk under this folder that is in use. */
  readonly usageOf?: (folder: string) => Promise<number>;
  readonly log: Log;
}

const periodMs = 60_000;
/** Images are removed until usage is this far below the limit, so that the next image has room. */
const margin = 0.05;

/**
 * Keeps images of former versions from filling the engine's disk: removes those that were pulled for tasks and that no
 * task needs any more, beginning with the one that was needed longest ago. Images that somebody else pulled stay.
 */
export class ImageCleaner {
  readonly #options: ImageCleanerOptions;

  constructor(options: ImageCleanerOptions) {
    this.#options = options;
  }

  /** Cleans up every minute, until the signal. */
  async run(signal: AbortSignal): Promise<void> {
    let trouble = "";
    while (!signal.aborted) {
      try {
        await this.clean();
      } catch (error) {
        // Not fatal: the next try is in a minute. The same error is logged only once.
        const isNew = getErrorMessage(error) !== trouble && !isEngineError(error, "away");
        trouble = getErrorMessage(error);
        if (isNew) this.#options.log("warn", "images that no task needs may stay", { reason: trouble });
      }
      await wait(periodMs, signal).catch(() => undefined); // Rejects only on the signal, which ends the loop.
    }
  }

  async clean(): Promise<void> {
    const { engine, pulled, wanted, limit, usageOf = diskUsageOf, log } = this.#options;
    if (pulled.size === 0) return;
    const { directory } = await engine.info();
    const before = await usageOf(directory);
    if (before <= limit()) return;
    const failures: unknown[] = [];
    const kept = new Set(await Promise.all([...wanted()].map((name) => engine.imageId(name))));
    for (const [image, neededAt] of [...pulled].sort(([, left], [, right]) => left - right)) {
      const isNeededAgain = pulled.get(image) !== neededAt;
      if (kept.has(image) || isNeededAgain) continue;
      try {
        await engine.removeImage(image);
      } catch (error) {
        if (isEngineError(error, "away")) throw error;
        // Conflict: a stopped container still uses the image, or it has got another name.
        if (!isEngineError(error, "conflict")) failures.push(error);
        continue;
      }
      pulled.delete(image);
      const now = await usageOf(directory);
      log("info", "an image that no task needs was removed, as the disk is full", { image, before, now });
      if (now <= limit() - margin) return;
    }
    if (failures.length > 0) throw failures[0];
  }
}

async function diskUsageOf(folder: string): Promise<number> {
  const { used, size } = await diskSpaceOf(folder);
  return used / size;
}
