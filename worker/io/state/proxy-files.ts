import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { ProxyFileItem } from "../../../model/http/proxy-items.ts";
import { Journal } from "./journal.ts";

/**
 * Stores the ingress proxy's keys and passwords in a memory-backed directory, so that a restarted worker can update or
 * restart its proxy without a leader. The directory exists only while there is something to store.
 */
export class ProxyFileStore {
  readonly #directory: string;
  readonly #journal: Journal;
  #directoryMayExist = true;

  constructor(directory: string) {
    this.#directory = directory;
    this.#journal = new Journal(join(directory, "files.journal"));
  }

  async load(): Promise<readonly ProxyFileItem[]> {
    return [...(await this.#journal.load()).values()] as ProxyFileItem[]; // The cast is safe because `save` wrote the values.
  }

  async save(files: readonly ProxyFileItem[]): Promise<void> {
    if (files.length > 0) {
      this.#directoryMayExist = true;
      await mkdir(this.#directory, { recursive: true, mode: 0o700 });
      await this.#journal.save(new Map(files.map((file) => [file.id, file])));
    } else if (this.#directoryMayExist) {
      await this.#journal.remove();
      await rm(this.#directory, { recursive: true, force: true });
      this.#directoryMayExist = false;
    }
  }
}
