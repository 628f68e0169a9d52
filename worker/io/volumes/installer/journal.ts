import { readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { CoalescedJob } from "../../../../base/io/coalesced-job.ts";
import { createDurableDirectory } from "../../../../base/io/durable-directory.ts";
import { ignoreMissingFile } from "../../../../base/io/missing-file.ts";
import { replaceFile } from "../../../../base/io/replace-file.ts";
import type { Labels } from "../../../../model/cluster/meta.ts";

/**
 * The next step of an installation. Each step is done for all volumes, and can be repeated after a crash.
 *
 *     save ──► fill ──► clean
 *      │        │
 *      ▼        ▼
 *    unsave ◄── unfill
 */
export type InstallStep = "save" | "fill" | "clean" | "unfill" | "unsave";

/** Replaces the files of one volume. */
export interface Swap {
  readonly name: string;
  /** A rename cannot cross or replace a mount point. The files of a `nested` host path come with the path above it. */
  readonly method: "rename" | "copy" | "nested";
  /** The volume's files. */
  readonly current: string;
  /** The mount point that contains `current`. */
  readonly mountPoint: string;
  /** The new files. Absent if the volume is to be empty. */
  readonly staged?: { readonly directory: string; readonly inode: string };
  /** Receives the old files. Absent if there are none to keep. */
  readonly previous?: string;
  /** Set if the old files are not needed. */
  readonly discardsFiles?: true;
  /** Set if the volume gets a new identity, because the files come from another node. */
  readonly labels?: { readonly before: Labels; readonly after: Labels };
}

export interface Installation {
  readonly step: InstallStep;
  readonly swaps: readonly Swap[];
  /** Nothing else may use these volumes until the installation has ended. */
  readonly lockedVolumes: readonly string[];
  /** Removed if the installation is undone. */
  readonly createdVolumes: readonly string[];
  /** Removed if the installation succeeds. */
  readonly spentVolumes: readonly string[];
}

/** Stores the unfinished installations, by the ID of their operation. */
export class InstallJournal {
  readonly #path: string;
  readonly #writer = new CoalescedJob(() => this.#write());
  readonly #entries = new Map<string, Installation>();
  readonly #pending = new Map<string, Installation | undefined>();

  constructor(path: string) {
    this.#path = path;
  }

  get entries(): ReadonlyMap<string, Installation> {
    return this.#entries;
  }

  async load(): Promise<void> {
    const text = await ignoreMissingFile(readFile(this.#path, "utf8"));
    for (const [id, entry] of JSON.parse(text ?? "[]") as [string, Installation][]) this.#entries.set(id, entry);
  }

  /**
   * Stores or deletes an entry. After a failed write, the disk may have either version, so `entries` keeps the earlier
   * version. A new entry stays in `entries`, because a restart might find it.
   */
  async write(id: string, entry: Installation | undefined): Promise<void> {
    if (entry !== undefined && !this.#entries.has(id)) this.#entries.set(id, entry);
    this.#pending.set(id, entry);
    await this.#writer.request().finally(() => this.#pending.delete(id));
    if (entry === undefined) this.#entries.delete(id);
    else this.#entries.set(id, entry);
  }

  async #write(): Promise<void> {
    const entries = [...new Map([...this.#entries, ...this.#pending])].filter(([, entry]) => entry !== undefined);
    await createDurableDirectory(dirname(this.#path));
    await replaceFile(this.#path, JSON.stringify(entries));
  }
}
