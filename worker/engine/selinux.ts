import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { EngineError } from "../../base/docker/error.ts";
import { getErrorMessage } from "../../base/error.ts";

/**
 * Gives files the SELinux label of one container, as Swarm does with secrets and configs. The engine relabels only the sources of `Binds`, whose
 * syntax allows no colon in a path, and which turn a missing file into an empty directory.
 */
export async function relabel(paths: readonly string[], mountLabel: string): Promise<void> {
  if (paths.length === 0 || mountLabel === "") return;
  try {
    await promisify(execFile)("chcon", ["--", mountLabel, ...paths]);
  } catch (error) {
    const reason = getErrorMessage(error).trim().split("\n").at(-1);
    const message = `failed to set the SELinux label ${mountLabel} on the task's secrets and configs with chcon: ${reason}`;
    throw new EngineError("refused", message, error);
  }
}
