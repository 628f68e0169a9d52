import { readFile } from "node:fs/promises";
import type { HaproxyProcess } from "./haproxy-process.ts";

/** How long to wait before an installation that failed the configuration check is checked again. */
const recheckDelayMs = 60_000;

/**
 * Detects package updates of HAProxy and its libraries, such as OpenSSL. Nothing else restarts the proxy after such an
 * update, because the proxy is not a systemd service and outlives `skeind`.
 */
export class HaproxyUpdates {
  readonly #process: Pick<HaproxyProcess, "checkConfig">;
  readonly #log: (message: string) => void;
  #outdatedWorkerPid: number | undefined;
  #lastFailure: { readonly at: number; readonly reason: string } | undefined;

  constructor(process: Pick<HaproxyProcess, "checkConfig">, log: (message: string) => void) {
    this.#process = process;
    this.#log = log;
  }

  /**
   * Whether the worker runs replaced code, and the installed HAProxy can take over. While the package is removed or only
   * partly installed, the result is false, so that the running worker keeps receiving route changes.
   */
  async needsReload(workerPid: number): Promise<boolean> {
    if (workerPid === this.#outdatedWorkerPid) return true;
    if (this.#lastFailure !== undefined && performance.now() < this.#lastFailure.at + recheckDelayMs) return false;
    const file = findReplacedCode(await readMappings(workerPid));
    if (file === undefined) return false;
    const reason = await this.#process.checkConfig();
    if (reason === undefined) {
      this.#log(`reloading HAProxy, because ${file} was updated`);
      this.#outdatedWorkerPid = workerPid;
      return true;
    }
    if (reason !== this.#lastFailure?.reason)
      this.#log(`failed to reload HAProxy after an update of ${file}: ${reason}`);
    this.#lastFailure = { at: performance.now(), reason };
    return false;
  }

  /** Returns the inodes of the worker's binary and libraries. They change with the first reload after a package update. */
  async getCodeId(workerPid: number | undefined): Promise<string> {
    const mappings = workerPid === undefined ? "" : await readMappings(workerPid);
    const inodes = [...mappings.matchAll(/^\S+ r-xp \S+ \S+ (\d+) +\/(?!memfd:|dev\/)/gm)].map(([, inode]) => inode);
    return [...new Set(inodes)].sort().join();
  }
}

/** Returns an empty text if the worker has exited, which the next health check detects. */
function readMappings(pid: number): Promise<string> {
  return readFile(`/proc/${pid}/maps`, "utf8").catch(() => "");
}

/**
 * Returns the path of a deleted file that is mapped as code. Package managers replace a file by renaming a new file over
 * it. Shared memory also appears as deleted, but is not a private, executable mapping of a regular file.
 */
function findReplacedCode(maps: string): string | undefined {
  return /^\S+ r-xp \S+ \S+ \d+ +(\/(?!memfd:|dev\/).*) \(deleted\)$/m.exec(maps)?.[1];
}
