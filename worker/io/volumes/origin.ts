import type { Stats } from "node:fs";
import { lstat } from "node:fs/promises";
import { dirname } from "node:path";
import type { VolumeOrigin } from "../../../model/volume/emptied-volumes.ts";
import { type LargeEntry, maxEntryPathLength, maxLargeEntries } from "../../../model/volume/large-entries.ts";
import { getVolumeIds } from "../../../model/volume/volume-ids.ts";
import type { Engine } from "../../engine/engine.ts";
import { type ListedEntry, pathEncoding, type VolumeListing } from "./file-list.ts";

type SizedEntry = Omit<LargeEntry, "createdAt">;

/** Gives empty directories a weight that does not depend on the file system. */
const directoryBytes = 4_096;

/** Finds the largest entries in a listing that has each directory directly before its content. */
export class OriginCollector {
  readonly #watchedPaths: ReadonlySet<string>;
  readonly #watched: SizedEntry[] = [];
  readonly #largest: SizedEntry[] = [];
  /** The directories that contain the last entry, with the total size of the entries that precede each directory. */
  readonly #open: { readonly path: string; readonly prefix: string; readonly offset: number }[] = [];
  #bytes = 0;

  /** `watchedPaths` are reported even if they are no longer large. */
  constructor(watchedPaths: readonly string[] = []) {
    this.#watchedPaths = new Set(watchedPaths);
  }

  readonly add = ({ type, path, bytes }: Pick<ListedEntry, "type" | "path" | "bytes">): void => {
    this.#closeDirectories(path);
    if (type === "d") {
      this.#open.push({ path, prefix: path && `${path}/`, offset: this.#bytes });
      this.#bytes += directoryBytes;
    } else if (type === "f") {
      this.#bytes += bytes;
      this.#record({ path, bytes, isFile: true });
    }
  };

  /** Call this after the listing has ended. */
  async read(engine: Pick<Engine, "volumeStore">, name: string, directory: string): Promise<VolumeOrigin> {
    this.#closeDirectories(undefined);
    const entries: LargeEntry[] = [];
    for (const entry of new Set([...this.#largest, ...this.#watched])) {
      // The running task may have removed the entry.
      const stats = await readStats(directory, entry.path).catch(() => undefined);
      if (stats !== undefined) entries.push({ ...entry, createdAt: getCreationTime(stats) });
    }
    return { ...getVolumeIds(await engine.volumeStore.find(name)), entries };
  }

  #closeDirectories(next: string | undefined): void {
    for (let last = this.#open.at(-1); last && next?.startsWith(last.prefix) !== true; last = this.#open.at(-1)) {
      this.#open.pop();
      this.#record({ path: last.path, bytes: this.#bytes - last.offset });
    }
  }

  #record(entry: SizedEntry): void {
    if (entry.path.length > maxEntryPathLength) return;
    if (this.#watchedPaths.has(entry.path)) this.#watched.push(entry);
    if (entry.bytes <= (this.#largest[maxLargeEntries - 1]?.bytes ?? 0)) return;
    this.#largest.push(entry);
    this.#largest.sort((left, right) => right.bytes - left.bytes).splice(maxLargeEntries);
  }
}

/**
 * Describes the paths that exist without listing the volume again. The size of the volume itself is an upper bound, and
 * other directories have no size.
 */
export async function readEntries(
  directory: string,
  paths: readonly string[],
  { bytes, entryCount }: Pick<VolumeListing, "bytes" | "entryCount">,
): Promise<readonly LargeEntry[]> {
  const entries: LargeEntry[] = [];
  for (const path of paths) {
    const stats = await readStats(directory, path).catch(() => undefined);
    if (stats === undefined) continue;
    const size = path === "" ? Math.ceil(bytes) + entryCount * directoryBytes : stats.isFile() ? stats.size : 0;
    entries.push({ path, bytes: size, createdAt: getCreationTime(stats) });
  }
  return entries;
}

function getCreationTime({ birthtimeMs }: Stats): number {
  return Math.max(0, Math.floor(birthtimeMs));
}

async function readStats(directory: string, path: string): Promise<Stats> {
  const own = await lstat(Buffer.concat([Buffer.from(`${directory}/`), Buffer.from(path, pathEncoding)]));
  if (path !== "") return own;
  // `_data` itself may have been deleted with the database, but a disk that is mounted there is copied as a whole.
  const parent = await lstat(dirname(directory));
  return own.dev === parent.dev ? parent : own;
}
