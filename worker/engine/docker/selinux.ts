import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { EngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";

/**
 * Applies a container's SELinux label to files, as Docker Swarm does for secrets and configs. The engine can relabel
 * files itself, but only for mounts in `Binds`. Skein does not use `Binds` for two reasons: paths in `Binds` cannot
 * contain a colon, and the engine would replace a missing file with an empty directory.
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
