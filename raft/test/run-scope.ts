import type { ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/**
 * Owns the temporary directory and the child processes of a test or benchmark run, and cleans them up no matter how the
 * run exits.
 */
export class RunScope {
  readonly directory: string;
  readonly #children = new Set<ChildProcess>();
  readonly #onExit = (): void => this.clear();

  constructor(prefix: string) {
    this.directory = mkdtempSync(join(tmpdir(), prefix));
    process.on("exit", this.#onExit);
  }

  /** Registers a child process to be killed during cleanup. */
  adopt(child: ChildProcess): void {
    this.#children.add(child);
    child.once("exit", () => this.#children.delete(child));
  }

  /** Kills the processes, and removes the directory unless `keep` is set for debugging. */
  clear({ keep = false }: { readonly keep?: boolean } = {}): void {
    process.removeListener("exit", this.#onExit);
    for (const child of this.#children) child.kill("SIGKILL");
    // Retry the removal, because a killed process may still be writing its last file.
    if (!keep) rmSync(this.directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
  }
}

/**
 * Turns termination signals into a normal exit, so that the RunScope is still cleaned up when a command is interrupted.
 */
export function exitOnSignals(): void {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, () => process.exit(130));
}
