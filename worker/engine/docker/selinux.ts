import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { EngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";

/**
 * Applies a container's SELinux label to files, as Swarm does for secrets and configs. The engine only relabels
 * `Binds`, which allow no colon in a path and turn a missing file into an empty directory.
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
