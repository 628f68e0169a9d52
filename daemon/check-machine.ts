import { getErrorMessage, SkeinError } from "../base/error.ts";
import { run } from "../overlay-net/io/command.ts";
import { probeScript, type Shortfall, shortfallsIn } from "./kernel-needs.ts";
import type { Logger } from "./log.ts";

/**
 * Logs what this machine lacks for the data path. Throws SkeinError if no task could ever have a network here. A node that is in a swarm
 * starts all the same, because its manager and its running containers may do without.
 */
export async function checkMachine(log: Logger, isInSwarm: boolean): Promise<void> {
  const shortfalls = await lookForShortfalls();
  for (const { text, isVital } of shortfalls) log.write(isVital ? "error" : "warn", text);
  const vital = shortfalls.filter(({ isVital }) => isVital);
  if (vital.length === 0 || isInSwarm) return;
  throw new SkeinError("UNAVAILABLE", { reason: vital.map(({ text }) => text).join("\n") });
}

async function lookForShortfalls(): Promise<readonly Shortfall[]> {
  try {
    return shortfallsIn(await run(["unshare", "--net", "sh", "-c", probeScript]));
  } catch (error) {
    // Not vital, because a manager can do without.
    const text = `skeind cannot make network namespaces, which tasks need; remedy: run it as root, with util-linux installed`;
    return [{ text: `${text} (${getErrorMessage(error).slice(-200)})`, isVital: false }];
  }
}
