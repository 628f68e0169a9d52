import { getErrorMessage } from "../../base/error.ts";
import { getUnshareCommand } from "../../base/io/unshare.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { run } from "../../overlay-net/io/command.ts";
import type { Logger } from "../log.ts";
import { parseProbeOutput, probeScript, type UnmetRequirement } from "./requirements.ts";

/**
 * Logs the data plane requirements that this host does not meet. Throws SkeinError if task networking cannot work at
 * all. If the node is already in a swarm, the function does not throw, because the node's manager and running
 * containers may still work.
 */
export async function checkHost(log: Logger, isInSwarm: boolean): Promise<void> {
  const unmetRequirements = await probeHost();
  for (const { text, isFatal } of unmetRequirements) log.write(isFatal ? "error" : "warn", text);
  const fatalRequirements = unmetRequirements.filter(({ isFatal }) => isFatal);
  if (fatalRequirements.length === 0 || isInSwarm) return;
  throw new SkeinError("UNAVAILABLE", { reason: fatalRequirements.map(({ text }) => text).join("\n") });
}

export async function probeHost(): Promise<readonly UnmetRequirement[]> {
  try {
    return parseProbeOutput(await run(getUnshareCommand("--net", "sh", "-c", probeScript)));
  } catch (error) {
    // This failure is not fatal, because the node can still run as a manager without network namespaces.
    const text = `failed to create a network namespace, which tasks require: run skeind as root, and install util-linux`;
    return [{ text: `${text} (${getErrorMessage(error).slice(-200)})`, isFatal: false }];
  }
}
