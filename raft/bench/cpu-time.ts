import { readFileSync } from "node:fs";

/** /proc reports CPU time in hundredths of a second, regardless of the kernel's tick rate. */
const ticksPerSecond = 100;

/** Returns the total user and system CPU time of the given processes, in seconds. */
export function getCpuSeconds(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => {
    // Parse the fields that follow the closing parenthesis of the process name, because the name may contain spaces.
    // utime and stime are the 12th and 13th of these fields.
    const fields = readFileSync(`/proc/${pid}/stat`, "latin1").split(") ").at(-1)?.split(" ") ?? [];
    return sum + (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
  }, 0);
}
