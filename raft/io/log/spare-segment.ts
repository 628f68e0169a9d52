import { join } from "node:path";
import { type FileLayer, isNoSpace, writeAll } from "../files.ts";

export interface SpareSegmentOptions {
  readonly directory: string;
  readonly files: FileLayer;
  readonly bytes: number;
  /** Called for any error except a full disk. */
  readonly onError: (error: unknown) => void;
}

const retryMs = 2_000;
const zeros = Buffer.alloc(1024 * 1024);

/**
 * Preallocates the next log segment. Appends to a preallocated file do not change its size, so fdatasync does not have
 * to write the new size to disk. Preallocation also detects a full disk while the current segment still has space.
 */
export class SpareSegment {
  readonly path: string;
  readonly #options: SpareSegmentOptions;
  #ready: Promise<number> | undefined;
  #retryTimer: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(options: SpareSegmentOptions) {
    this.#options = options;
    this.path = join(options.directory, "spare.tmp");
  }

  /** Starts preallocating the file unless it already exists. Retries later if the disk is full. */
  prepare(): void {
    clearTimeout(this.#retryTimer);
    if (this.#closed || this.#ready !== undefined) return;
    this.#ready = this.#preallocate();
    this.#ready.catch((error: unknown) => {
      this.#ready = undefined;
      if (!isNoSpace(error)) this.#options.onError(error);
      else if (!this.#closed) this.#retryTimer = setTimeout(() => this.prepare(), retryMs).unref();
    });
  }

  /** Returns the open file at `path` and transfers ownership to the caller. Rejects if the disk is full. */
  async take(): Promise<number> {
    this.prepare();
    const file = await this.#ready;
    if (file === undefined) throw new Error("the spare segment has been closed");
    this.#ready = undefined;
    return file;
  }

  async close(): Promise<void> {
    this.#closed = true;
    clearTimeout(this.#retryTimer);
    const { files } = this.#options;
    const file = await this.#ready?.catch(() => undefined);
    if (file === undefined) return;
    await files.close(file);
    await files.unlink(this.path);
  }

  async #preallocate(): Promise<number> {
    const { files, bytes } = this.#options;
    const file = await files.open(this.path, "w");
    try {
      for (let at = 0; at < bytes; at += zeros.length) {
        await writeAll(files, file, zeros.subarray(0, Math.min(zeros.length, bytes - at)), at);
      }
      await files.fsync(file);
      return file;
    } catch (error) {
      // Remove the incomplete file to free its space.
      await files.close(file);
      await files.unlink(this.path);
      throw error;
    }
  }
}
