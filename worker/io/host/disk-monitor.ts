import { getErrorMessage } from "../../../base/error.ts";
import { waitCoalesced } from "../../../base/io/coalesced-wait.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import type { Log } from "../log.ts";
import { getDiskSpace, isExhausted } from "./disk-space.ts";

export interface DiskMonitorOptions {
  /** skeind's state directory. */
  readonly stateDir: string;
  /** Returns the directory where the engine stores images and containers. */
  readonly engineDirectory: () => Promise<string>;
  readonly spaceOf?: typeof getDiskSpace;
  /** Called when a disk has become full, or has space again. */
  readonly onChange: (exhaustedDisks: readonly string[]) => void;
  readonly log: Log;
}

const periodMs = 3_000;
/**
 * The engine is asked for its directory only once per this many disk checks. The directory rarely changes, and querying
 * the engine costs far more than a statfs call.
 */
const checksPerEngineRequest = 20;

/** Detects disks that have too little space or too few inodes left to start a task. */
export class DiskMonitor {
  readonly #options: DiskMonitorOptions;
  #engineDirectory: string | undefined;
  #checkCount = 0;
  #exhaustedDirectories: readonly string[] = [];

  constructor(options: DiskMonitorOptions) {
    this.#options = options;
  }

  /** The field of the node description that lists the disks that are out of space or inodes. */
  get descriptionFields(): Pick<NodeDescription, "exhaustedDisks"> {
    return this.#exhaustedDirectories.length > 0 ? { exhaustedDisks: this.#exhaustedDirectories } : {};
  }

  get isFull(): boolean {
    return this.#exhaustedDirectories.length > 0;
  }

  /** Checks the disks every few seconds until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.check();
      await waitCoalesced(periodMs, signal).catch(() => undefined); // The wait rejects only when the signal aborts. The loop then ends anyway, so ignore the error.
    }
  }

  async check(): Promise<void> {
    const { stateDir, engineDirectory, onChange, log } = this.#options;
    if (this.#engineDirectory === undefined || this.#checkCount % checksPerEngineRequest === 0) {
      // While the engine is down, keep using its last known directory.
      this.#engineDirectory = await engineDirectory().catch(() => this.#engineDirectory);
    }
    this.#checkCount += 1;
    const directories = [...new Set([this.#engineDirectory ?? stateDir, stateDir])];
    // Concurrent checks wake the process only once.
    const results = await Promise.all(directories.map((directory) => this.#isExhausted(directory)));
    const exhaustedDirectories = directories.filter((_, index) => results[index]);
    if (exhaustedDirectories.join() === this.#exhaustedDirectories.join()) return;
    this.#exhaustedDirectories = exhaustedDirectories;
    if (exhaustedDirectories.length > 0)
      log("error", "disk full: new tasks prefer other nodes", { directories: exhaustedDirectories.join(", ") });
    else log("info", "disk space is available again", {});
    onChange(exhaustedDirectories);
  }

  async #isExhausted(directory: string): Promise<boolean> {
    const { spaceOf = getDiskSpace, log } = this.#options;
    try {
      return isExhausted(await spaceOf(directory), this.#exhaustedDirectories.includes(directory));
    } catch (error) {
      // If a disk cannot be measured, treat it as usable. For example, skeind may run in a container that has no access
      // to the engine's directory.
      const isFirstCheck = this.#checkCount === 1;
      if (isFirstCheck)
        log("debug", "failed to measure free disk space", { directory, reason: getErrorMessage(error) });
      return false;
    }
  }
}
