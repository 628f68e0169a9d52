import { createHash, randomUUID } from "node:crypto";
import { mkdir, readdir, readFile, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import type { Labels } from "../../../model/cluster/meta.ts";

/*
 * The engine does not list host paths, and cannot tell which of the volumes that it has named belong to a replica. Each
 * of these has a directory in the engine's data root, which also takes the metadata that a volume has next to `_data`.
 */

export interface TrackedEntry {
  readonly name: string;
  readonly labels: Labels;
  readonly directory: string;
}

const fileName = "entry.json";

export class TrackedData {
  readonly #getRoot: () => Promise<string>;

  constructor(getRoot: () => Promise<string>) {
    this.#getRoot = getRoot;
  }

  /** Calls for the same name must not overlap. */
  async add(name: string, labels: Labels): Promise<TrackedEntry> {
    const known = await this.find(name);
    if (known !== undefined) return known;
    const directory = await this.#getDirectory(name);
    await mkdir(directory, { recursive: true, mode: 0o700 });
    await replaceFile(join(directory, fileName), JSON.stringify({ name, labels }));
    return { name, labels, directory };
  }

  /** Renames the directory first, because the volume reporter may be adding metadata files to it. */
  async remove(name: string): Promise<void> {
    const directory = await this.#getDirectory(name);
    const trash = join(dirname(directory), "removed");
    await mkdir(trash, { recursive: true, mode: 0o700 });
    const removed = join(trash, randomUUID());
    await ignoreMissingFile(rename(directory, removed));
    await rm(removed, { recursive: true, force: true });
  }

  async find(name: string): Promise<TrackedEntry | undefined> {
    return await readEntry(await this.#getDirectory(name));
  }

  async list(): Promise<readonly TrackedEntry[]> {
    const root = await this.#getRoot();
    const entries: TrackedEntry[] = [];
    for (const child of (await ignoreMissingFile(readdir(root))) ?? []) {
      const entry = await readEntry(join(root, child));
      if (entry !== undefined) entries.push(entry);
    }
    return entries;
  }

  async #getDirectory(name: string): Promise<string> {
    return join(await this.#getRoot(), createHash("sha256").update(name).digest("hex").slice(0, 32));
  }
}

async function readEntry(directory: string): Promise<TrackedEntry | undefined> {
  const text = await ignoreMissingFile(readFile(join(directory, fileName), "utf8"));
  return text === undefined ? undefined : { ...(JSON.parse(text) as Omit<TrackedEntry, "directory">), directory }; // `add` writes the file atomically.
}
