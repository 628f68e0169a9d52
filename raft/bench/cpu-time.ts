import { readFileSync } from "node:fs";

/** /proc reports CPU time in hundredths of a second, regardless of the kernel's tick rate. */
const ticksPerSecond = 100;

/** Returns the total user and system CPU time of the given processes, in seconds. */
export function getCpuSeconds(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => {
    // The process name may contain spaces, so count fields from the parenthesis that follows the name. utime and stime
    // are then the 12th and 13th fields.
    const fields = readFileSync(`/proc/${pid}/stat`, "latin1").split(") ").at(-1)?.split(" ") ?? [];
    return sum + (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
  }, 0);
}
