import { createHash } from "node:crypto";
import { assertPresent } from "../../../../base/assert.ts";
import type { VolumeDirectory } from "../local-directory.ts";
import { exitError, spawnInVolume } from "./process.ts";

/** File names are bytes, so they are kept as Latin-1 strings, which preserve every byte. */
export const pathEncoding = "latin1";

interface ListedFile {
  /** Relative to the volume's root. */
  readonly path: string;
  /** Includes the path, the inode and the change time. It differs after every change to the file. */
  readonly version: string;
  readonly changedAtMs: number;
  readonly bytes: number;
  readonly diskBytes: number;
}

export interface Listing {
  /** Differs after any file, link or directory in the volume has changed. */
  readonly fingerprint: string;
  /** The size of the regular files, and the disk space of all entries. A file with several links is counted once. */
  readonly bytes: number;
  readonly diskBytes: number;
}

interface ListOptions {
  /** If true, errors are ignored, because a running container may remove directories during the walk. */
  readonly isLive: boolean;
  readonly signal: AbortSignal;
  /** Called for each regular file. */
  readonly onFile?: (file: ListedFile) => void;
}

const recordPattern = /^(\d+) ((.) \d+ (\S+) (\d+) (\d+) (.*))$/s;

/** Walks the volume. `find` is several times faster than Node.js at this, and the walk adds to the downtime. */
export async function listVolume(
  directory: VolumeDirectory,
  { isLive, signal, onFile }: ListOptions,
): Promise<Listing> {
  const command = ["find", ".", "-xdev", "-printf", String.raw`%b %y %i %C@ %s %n %P\0`];
  const { child, exit } = spawnInVolume(directory, command, { access: "ro", signal });
  const hash = createHash("sha256");
  let [bytes, diskBytes] = [0, 0];
  for await (const record of splitRecords(assertPresent(child.stdout, "the output of find"))) {
    // The number of blocks is not part of the version, because it can change when the kernel writes cached data.
    const [, blocks, version = "", type, changedAt, size, links, path = ""] = recordPattern.exec(record) ?? [];
    // Docker Engine changes the owner of the root directory when it creates a container.
    hash.update(path === "" ? version.split(" ", 2).join() : version, pathEncoding).update("\0");
    const share = type === "f" ? Math.max(1, Number(links)) : 1;
    diskBytes += (Number(blocks) * 512) / share;
    if (type !== "f") continue;
    bytes += Number(size) / share;
    onFile?.({
      path,
      version,
      changedAtMs: Number(changedAt) * 1_000,
      bytes: Number(size),
      diskBytes: Number(blocks) * 512,
    });
  }
  const result = await exit;
  signal.throwIfAborted();
  if (result.code !== 0 && !(isLive && result.code === 1)) throw exitError("find", result);
  return { fingerprint: hash.digest("hex").slice(0, 32), bytes: Math.round(bytes), diskBytes: Math.round(diskBytes) };
}

const maxRecordLength = 65_536;

/** Yields the NUL-terminated records of a stream. */
export async function* splitRecords(stream: AsyncIterable<Buffer>): AsyncGenerator<string> {
  let rest = "";
  for await (const chunk of stream) {
    const records = (rest + chunk.toString(pathEncoding)).split("\0");
    rest = records.pop() ?? "";
    if (rest.length > maxRecordLength) throw new Error("a path in the volume is too long");
    yield* records;
  }
}
