import { readFileSync } from "node:fs";
import { open } from "node:fs/promises";

export type DiskState = "writable" | "hung" | "read-only";

export interface ProbedDisk {
  /** Resolves when a write has reached the disk. */
  write(): Promise<void>;
  /** Returns the device's number of completed writes, or undefined if it has no such counter. Never blocks. */
  countWrites(): number | undefined;
}

/** The caller's interval for `tick`. Ticks are counted instead of time, so that a starved process sees no hang. */
export const tickMs = 100;
/** A disk hangs if it completes no write of any process. Without the counter, a busy disk looks the same for longer. */
const hangTicks = { withCounter: 40, withoutCounter: 200 } as const;

/** Detects a disk that hangs or rejects writes. */
export class DiskProbe {
  readonly #disk: ProbedDisk;
  #state: DiskState = "writable";
  #mustBeWritable: boolean;
  #pending: Promise<void> | undefined;
  #writeCount: number | undefined;
  #idleTicks = 0;

  /** skeind may have read-only access to another process's directory, which then has to accept one write first. */
  constructor(disk: ProbedDisk, { isOwnDirectory }: { readonly isOwnDirectory: boolean }) {
    this.#disk = disk;
    this.#mustBeWritable = isOwnDirectory;
  }

  get state(): DiskState {
    return this.#state;
  }

  /** Starts a write, unless one is pending, and resolves when that write has ended. */
  write(): Promise<void> {
    this.#pending ??= this.#write().finally(() => {
      this.#pending = undefined;
    });
    return this.#pending;
  }

  tick(): void {
    if (this.#pending === undefined) return;
    const count = this.#disk.countWrites();
    this.#idleTicks = count === this.#writeCount ? this.#idleTicks + 1 : 0;
    this.#writeCount = count;
    if (this.#idleTicks >= hangTicks[count === undefined ? "withoutCounter" : "withCounter"]) this.#state = "hung";
  }

  async #write(): Promise<void> {
    this.#idleTicks = 0;
    this.#writeCount = undefined; // Most writes end before the first tick, and never need the counter.
    try {
      await this.#disk.write();
      this.#mustBeWritable = true;
      this.#state = "writable";
    } catch (error) {
      // XFS shuts down with EIO where ext4 turns read-only.
      const isRejected = error instanceof Error && "code" in error && (error.code === "EROFS" || error.code === "EIO");
      this.#state = isRejected && this.#mustBeWritable ? "read-only" : "writable";
    }
  }
}

/** Writes the directory's timestamps, which needs no free space and leaves no file behind. */
export function openDisk(directory: string): ProbedDisk {
  let device: bigint | undefined;
  return {
    write: async () => {
      const handle = await open(directory, "r");
      try {
        device ??= (await handle.stat({ bigint: true })).dev;
        const now = new Date();
        await handle.utimes(now, now);
        await handle.sync();
      } finally {
        await handle.close();
      }
    },
    countWrites: () => (device === undefined ? undefined : readWriteCount(device)),
  };
}

/** The read is synchronous, because a hung disk soon blocks every thread of the pool. */
function readWriteCount(device: bigint): number | undefined {
  const [major, minor] = [(device >> 8n) & 0xfffn, (device & 0xffn) | ((device >> 12n) & 0xfff00n)];
  try {
    const count = Number(readFileSync(`/sys/dev/block/${major}:${minor}/stat`, "utf8").trim().split(/ +/)[4]);
    return count > 0 ? count : undefined; // The count stays 0 if the device's statistics are turned off.
  } catch {
    return undefined; // btrfs, ZFS and overlayfs have no block device of their own.
  }
}
