import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import { createDurableDirectory } from "../../../base/io/durable-directory.ts";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import { replaceFile } from "../../../base/io/replace-file.ts";
import type { JobReport } from "../../../model/backup/job.ts";
import type { OlderInstall } from "./migration.ts";

interface StateFile {
  readonly reports: readonly (readonly [string, JobReport])[];
  readonly paused: readonly string[];
  readonly staging: readonly (readonly [string, readonly string[]])[];
  readonly installs: readonly (readonly [string, OlderInstall])[];
}

/** Stores the backup work that skeind must finish or undo after a restart. The state file contains no credentials. */
export class BackupStore {
  /** The final report of each finished job, keyed by job ID. */
  readonly reports = new Map<string, JobReport>();
  /** The IDs of the containers that a job may have paused. Each entry is called a pause lease. */
  readonly paused = new Set<string>();
  /** The names of the staging volumes, by run ID. */
  readonly staging = new Map<string, readonly string[]>();
  /** Unfinished restores by job ID, until the installer has taken them over. See migration.ts. */
  readonly installs = new Map<string, OlderInstall>();
  readonly #directory: string;
  readonly #path: string;
  readonly #writer = new CoalescedJob(() => this.#write());

  constructor(directory: string) {
    this.#directory = directory;
    this.#path = join(directory, "jobs.json");
  }

  async load(): Promise<void> {
    const text = await ignoreMissingFile(readFile(this.#path, "utf8"));
    if (text === undefined) return;
    const file = JSON.parse(text) as StateFile;
    for (const [id, report] of file.reports) this.reports.set(id, report);
    for (const id of file.paused) this.paused.add(id);
    for (const [id, names] of file.staging) this.staging.set(id, names);
    for (const [id, record] of file.installs) this.installs.set(id, record);
  }

  get isEmpty(): boolean {
    return this.reports.size + this.paused.size + this.staging.size + this.installs.size === 0;
  }

  /** Resolves when the current state is on disk. */
  save(): Promise<void> {
    return this.#writer.request();
  }

  async #write(): Promise<void> {
    await createDurableDirectory(this.#directory);
    const file: StateFile = {
      reports: [...this.reports],
      paused: [...this.paused],
      staging: [...this.staging],
      installs: [...this.installs],
    };
    await replaceFile(this.#path, JSON.stringify(file));
  }
}
