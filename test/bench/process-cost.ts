import { readFileSync } from "node:fs";

const ticksPerSecond = 100;

/** Returns the CPU seconds that a process has used. */
export function cpuSeconds(pid: number): number {
  const [user = 0, system = 0] = getTimes(pid);
  return (user + system) / ticksPerSecond;
}

/** Returns the CPU seconds of a process, including its exited child processes. */
export function cpuSecondsWithChildren(pid: number): number {
  return getTimes(pid).reduce((sum, ticks) => sum + ticks, 0) / ticksPerSecond;
}

/** Returns the process's user and system CPU ticks, followed by the user and system ticks of its children. */
function getTimes(pid: number): readonly number[] {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8")
    .replace(/^.*\) /, "")
    .split(" ");
  return fields.slice(11, 15).map(Number);
}

/** Resident memory of a process, in MB. */
export function residentMb(pid: number): number {
  return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) / 1024;
}
