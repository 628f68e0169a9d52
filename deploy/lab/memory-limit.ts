import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { getLabPaths, type HostPlan } from "./plan.ts";

const isV1 = existsSync("/sys/fs/cgroup/memory/memory.limit_in_bytes");
const root = isV1 ? "/sys/fs/cgroup/memory" : "/sys/fs/cgroup";
const bytesPerMb = 1_024 * 1_024;

/** The engine creates the cgroups of the host's containers below this directory. */
function getDirectory(host: HostPlan): string {
  return `${root}/${getLabPaths(host.lab).cgroup}/${host.name}`;
}

/** Applies the host's memory limit, if it has one, and returns a command prefix that runs a daemon within the limit. */
export function limitMemory(host: HostPlan): readonly string[] {
  if (host.memoryMb === undefined) return [];
  const directory = getDirectory(host);
  mkdirSync(`${directory}/daemons`, { recursive: true });
  // In cgroup v2 a group has a controller only if its parent enables it for its children.
  for (const parent of isV1 ? [] : ["/../../..", "/../..", "/..", ""])
    writeFileSync(`${directory}${parent}/cgroup.subtree_control`, "+memory");
  const limit = String(host.memoryMb * bytesPerMb);
  writeFileSync(`${directory}/${isV1 ? "memory.limit_in_bytes" : "memory.max"}`, limit);
  const swapLimitFile = `${directory}/${isV1 ? "memory.memsw.limit_in_bytes" : "memory.swap.max"}`;
  if (existsSync(swapLimitFile)) writeFileSync(swapLimitFile, isV1 ? limit : "0");
  return ["sh", "-c", 'echo 0 >"$0" && exec "$@"', `${directory}/daemons/cgroup.procs`];
}

/** Returns the memory of a limited host's processes and tmpfs files, which the kernel cannot reclaim. */
export function readUsedMb(host: HostPlan): number {
  const fields = isV1 ? ["total_rss", "total_shmem"] : ["anon", "shmem"];
  return fields.reduce((sum, field) => sum + readField(`${getDirectory(host)}/memory.stat`, field), 0) / bytesPerMb;
}

/** Counts the daemons of a limited host, and their subprocesses, that the kernel has killed for lack of memory. */
export function countOomKills(host: HostPlan): number {
  return readField(`${getDirectory(host)}/daemons/${isV1 ? "memory.oom_control" : "memory.events"}`, "oom_kill");
}

function readField(path: string, field: string): number {
  return Number(new RegExp(`^${field} (\\d+)$`, "m").exec(readFileSync(path, "utf8"))?.[1]);
}
