import { createHash } from "node:crypto";
import { assertPresent } from "../../../base/assert.ts";
import type { VolumeDirectory } from "./local-directory.ts";
import { createExitError, spawnInVolume } from "./process.ts";

/** File names are arbitrary bytes, so they are stored as Latin-1 strings, which preserve every byte. */
export const pathEncoding = "latin1";

export interface ListedEntry {
  /** As printed by `find`: "f" for a regular file, "d" for a directory, and so on. */
  readonly type: string;
  readonly hasHardLinks: boolean;
  /** Relative to the volume's root. */
  readonly path: string;
  /**
   * A string that changes whenever the file changes. The string includes the path, the inode number and the change
   * time.
   */
  readonly version: string;
  readonly changedAtMs: number;
  readonly bytes: number;
  readonly diskBytes: number;
}

export interface VolumeListing {
  /** A hash that changes whenever any file, link or directory in the volume changes. */
  readonly fingerprint: string;
  /**
   * `bytes` is the total size of the regular files, and `diskBytes` is the disk usage of all entries. A file with
   * several hard links is counted once.
   */
  readonly bytes: number;
  readonly diskBytes: number;
  readonly entryCount: number;
}

interface ListOptions {
  /**
   * True if a container may be using the volume. Errors are then ignored, because the container may remove directories
   * while they are being listed.
   */
  readonly isLive: boolean;
  readonly signal: AbortSignal;
  readonly onEntry?: (entry: ListedEntry) => void;
}

const recordPattern = /^(\d+) ((.) \d+ (\S+) (\d+) (\d+) (.*))$/s;

/**
 * Lists all files in the volume. Listing adds to the task's downtime, so this function uses `find`, which is several
 * times faster than Node.js.
 */
export async function listVolumeFiles(
  directory: VolumeDirectory,
  { isLive, signal, onEntry }: ListOptions,
): Promise<VolumeListing> {
  const command = ["find", ".", "-xdev", "-printf", String.raw`%b %y %i %C@ %s %n %P\0`];
  const { child, exit } = spawnInVolume(directory, command, { access: "ro", signal });
  const hash = createHash("sha256");
  let [bytes, diskBytes, entryCount] = [0, 0, 0];
  // One promise and one hash update for each record would take longer than `find` does.
  for await (const records of splitBatches(assertPresent(child.stdout, "the output of find"))) {
    let hashed = "";
    for (const record of records) {
      // Exclude the block count from the file's version string. The count can change when the kernel writes cached data
      // to disk.
      const [, blocks, version = "", type = "", changedAt, size, links, path = ""] = recordPattern.exec(record) ?? [];
      // For the root directory, hash only the type and inode number. Docker Engine changes that directory's owner
      // whenever it creates a container.
      hashed += `${path === "" ? version.split(" ", 2).join() : version}\0`;
      const linkCount = type === "f" ? Math.max(1, Number(links)) : 1;
      // XFS also counts the blocks that it has reserved for later writes, which a copy does not need.
      const maxBytes = type === "f" ? Number(size) + maxBlockBytes : Number.POSITIVE_INFINITY;
      diskBytes += Math.min(Number(blocks) * 512, maxBytes) / linkCount;
      entryCount += 1;
      if (type === "f") bytes += Number(size) / linkCount;
      onEntry?.({
        type,
        hasHardLinks: type !== "d" && links !== "1",
        path,
        version,
        changedAtMs: Number(changedAt) * 1_000,
        bytes: Number(size),
        diskBytes: Number(blocks) * 512,
      });
    }
    hash.update(hashed, pathEncoding);
  }
  const result = await exit;
  signal.throwIfAborted();
  if (result.code !== 0 && !(isLive && result.code === 1)) throw createExitError("find", result);
  const fingerprint = hash.digest("hex").slice(0, 32);
  return { fingerprint, bytes: Math.round(bytes), diskBytes: Math.round(diskBytes), entryCount };
}

const maxBlockBytes = 65_536;
const maxRecordLength = 65_536;

/** Yields the NUL-terminated records of a stream. */
export async function* splitRecords(stream: AsyncIterable<Buffer>): AsyncGenerator<string> {
  for await (const records of splitBatches(stream)) yield* records;
}

async function* splitBatches(stream: AsyncIterable<Buffer>): AsyncGenerator<readonly string[]> {
  let rest = "";
  for await (const chunk of stream) {
    const records = (rest + chunk.toString(pathEncoding)).split("\0");
    rest = records.pop() ?? "";
    if (rest.length > maxRecordLength) throw new Error("a path in the volume is too long");
    yield records;
  }
}
