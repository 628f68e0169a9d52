import { type FSWatcher, watch } from "node:fs";

/**
 * Detects the first file in empty volumes without delay. Until the leader has received that report, it would restart
 * the task of a failed node elsewhere, with an empty volume.
 */
export class FirstWriteWatcher {
  readonly #onChange: () => void;
  readonly #watchers = new Map<string, FSWatcher>();

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  /** Watches exactly these directories. */
  update(directories: readonly string[]): void {
    const wanted = new Set(directories);
    for (const directory of this.#watchers.keys()) if (!wanted.has(directory)) this.#close(directory);
    for (const directory of wanted) if (!this.#watchers.has(directory)) this.#open(directory);
  }

  #open(directory: string): void {
    try {
      const watcher = watch(directory, { persistent: false }, () => this.#onChange());
      this.#watchers.set(
        directory,
        watcher.on("error", () => this.#close(directory)),
      );
    } catch {
      return; // The directory is missing, or the host has no inotify watches left. Polling still finds the file.
    }
    this.#onChange(); // A file may have been created since the caller's check.
  }

  #close(directory: string): void {
    this.#watchers.get(directory)?.close();
    this.#watchers.delete(directory);
  }
}
