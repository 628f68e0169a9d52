import { statfs } from "node:fs/promises";
import { wait } from "../../../base/io/wait.ts";

/*
 * Keeps a restore, verification or transfer from filling the disk that running services write to. The size of a loaded
 * dump is unknown in advance, and other writers use the disk too, so the free space is also checked while the job runs.
 */

const maxReserveBytes = 1024 ** 3;
/** The part of the free space that is reserved on a small or nearly full disk. A small restore is possible there. */
const reserveShare = 0.25;
const checkIntervalMs = 20;

interface FreeSpace {
  readonly bytes: number;
  /** Infinite if the file system allocates inodes on demand. */
  readonly inodes: number;
  readonly blockBytes: number;
}

export async function readFreeSpace(directory: string): Promise<FreeSpace> {
  const { bavail, bsize, files, ffree } = await statfs(directory);
  return { bytes: bavail * bsize, inodes: files === 0 ? Number.POSITIVE_INFINITY : ffree, blockBytes: bsize };
}

export function formatMiB(bytes: number): string {
  return `${Math.ceil(bytes / 1024 ** 2)} MiB`;
}

/** The disk space that a job may use: the space that was free at its start, less a reserve for running services. */
export class DiskBudget {
  readonly #directory: string;
  readonly #initial: FreeSpace;
  readonly #reserveBytes: number;

  static async open(directory: string, reserveBytes = maxReserveBytes): Promise<DiskBudget> {
    return new DiskBudget(directory, await readFreeSpace(directory), reserveBytes);
  }

  private constructor(directory: string, initial: FreeSpace, reserveBytes: number) {
    this.#directory = directory;
    this.#initial = initial;
    this.#reserveBytes = Math.min(reserveBytes, initial.bytes * reserveShare);
  }

  /** Whether the reserve is large enough to stop even a fast writer in time. */
  get hasFullReserve(): boolean {
    return this.#reserveBytes === maxReserveBytes;
  }

  /** Returns the error if this much data does not fit. On average, a file leaves half of its last block unused. */
  findShortage({ bytes, files }: { readonly bytes: number; readonly files: number }): Error | undefined {
    const neededBytes = bytes + (files * this.#initial.blockBytes) / 2;
    if (neededBytes <= this.#initial.bytes - this.#reserveBytes) return undefined;
    return this.#createSpaceError(
      `${formatMiB(neededBytes)} are needed, and ${formatMiB(this.#initial.bytes)} are free, of which ${formatMiB(this.#reserveBytes)} are reserved for running services`,
    );
  }

  /** Throws if the free space has fallen to the reserve. */
  async check(): Promise<void> {
    const { bytes, inodes } = await readFreeSpace(this.#directory);
    if (bytes < this.#reserveBytes)
      throw this.#createSpaceError(
        `the free space fell from ${formatMiB(this.#initial.bytes)} to less than the ${formatMiB(this.#reserveBytes)} that are reserved for running services`,
      );
    if (Number.isFinite(inodes) && inodes < Math.min(100_000, this.#initial.inodes * reserveShare))
      throw new Error(`not enough free inodes in ${this.#directory}: remove unused files on that disk, and retry`);
  }

  /** Runs `work`, and aborts it as soon as the free space falls to the reserve. */
  async enforce<Result>(signal: AbortSignal, work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const controller = new AbortController();
    const workSignal = AbortSignal.any([signal, controller.signal]);
    const poll = async (): Promise<void> => {
      for (;;) {
        await wait(checkIntervalMs, workSignal);
        await this.check();
      }
    };
    const polling = poll().catch((error: unknown) => controller.abort(error));
    try {
      return await work(workSignal);
    } catch (error) {
      throw workSignal.aborted ? workSignal.reason : error;
    } finally {
      controller.abort();
      await polling;
    }
  }

  #createSpaceError(cause: string): Error {
    return new Error(`not enough disk space in ${this.#directory}: ${cause}; free up space on that disk, and retry`);
  }
}
