import { readdirSync, readlinkSync } from "node:fs";
import { kernelText, numberIn, type Reading, ticksPerSecond, trafficIn } from "./kernel-files.ts";

/** Where the kernel shows processes and everything else: "/proc" and "/sys". */
export interface KernelFolders {
  readonly proc: string;
  readonly sys: string;
}

/** Reads what one container uses from its control groups. Asking the engine would cost many times as much. */
export interface ContainerMeter {
  /** In seconds since the machine started. */
  readonly startedAt: number;
  /** Undefined once the container has ended. */
  read(): Reading | undefined;
  oomKills(): number;
}

/** What differs between the two versions of control groups. */
const versions = {
  1: {
    cpu: { file: "cpuacct.usage", pattern: /^(\d+)/, perSecond: 1e9 },
    memory: "memory.usage_in_bytes",
    cache: /^total_inactive_file (\d+)/m,
    oom: "memory.oom_control",
    io: { file: "blkio.throttle.io_service_bytes_recursive", read: / Read (\d+)/g, written: / Write (\d+)/g },
  },
  2: {
    cpu: { file: "cpu.stat", pattern: /^usage_usec (\d+)/m, perSecond: 1e6 },
    memory: "memory.current",
    cache: /^inactive_file (\d+)/m,
    oom: "memory.events",
    io: { file: "io.stat", read: / rbytes=(\d+)/g, written: / wbytes=(\d+)/g },
  },
} as const;

/** Undefined if the process is not the container's any more. */
export function containerMeter({ proc, sys }: KernelFolders, id: string, pid: number): ContainerMeter | undefined {
  const groups = groupsIn(kernelText(`${proc}/${pid}/cgroup`), id);
  if (groups.size === 0) return undefined;
  const isUnified = !groups.has("cpuacct");
  const { cpu, memory, cache, oom, io } = versions[isUnified ? 2 : 1];
  const directoryOf = (controller: string): string =>
    `${sys}/fs/cgroup${isUnified ? groups.get("") : `/${controller}${groups.get(controller)}`}`;
  const text = (controller: string, file: string): string => kernelText(`${directoryOf(controller)}/${file}`);
  // On the host's network a container would count all of the machine's traffic as its own.
  const hasOwnNetwork = networkOf(`${proc}/${pid}`) !== networkOf(`${proc}/self`);
  const ofProcesses = processesDiskUse(proc);
  return {
    startedAt: numberIn(kernelText(`${proc}/${pid}/stat`), /^.*\)(?: \S+){19} (\d+)/s) / ticksPerSecond,
    oomKills: () => numberIn(text("memory", oom), /^oom_kill (\d+)/m),
    read() {
      const disks = text("blkio", io.file);
      // With version 1, newer kernels count nothing for disks that nobody throttles.
      const disk = disks.startsWith("Total")
        ? ofProcesses(text("blkio", "cgroup.procs"))
        : { read: sumIn(disks, io.read), written: sumIn(disks, io.written) };
      const traffic = trafficIn(hasOwnNetwork ? kernelText(`${proc}/${pid}/net/dev`) : "", (name) => name !== "lo");
      const charged = text("memory", memory);
      const bytes =
        charged === ""
          ? residentBytes(proc, directoryOf("cpuacct"))
          : Number(charged) - numberIn(text("memory", "memory.stat"), cache);
      // Read last: if the group is still there, so it was for the other files.
      const time = text("cpuacct", cpu.file);
      if (time === "") return undefined;
      const seconds = numberIn(time, cpu.pattern) / cpu.perSecond;
      const counters = { cpu: seconds, ...disk, ...traffic };
      return { counters, memory: Math.max(0, bytes) };
    },
  };
}

/**
 * Returns a function that counts what these processes and their ended children have read and written. Its counters do not fall
 * when a process of `docker exec` ends, which is no other one's child.
 */
function processesDiskUse(proc: string): (pids: string) => { readonly read: number; readonly written: number } {
  const counted = { read: 0, written: 0 };
  let before = { ...counted };
  return (pids) => {
    const text = (pids.match(/\d+/g) ?? []).map((pid) => kernelText(`${proc}/${pid}/io`)).join("");
    const sums = { read: sumIn(text, /^read_bytes: (\d+)/gm), written: sumIn(text, /^write_bytes: (\d+)/gm) };
    counted.read += Math.max(0, sums.read - before.read);
    counted.written += Math.max(0, sums.written - before.written);
    before = sums;
    return { ...counted };
  };
}

/**
 * The resident set sizes of all processes in a cgroup and below it, for kernels without the memory controller. Pages that processes share are
 * counted for each process; the exact figure in smaps_rollup would take a walk through all page tables.
 */
function residentBytes(proc: string, group: string): number {
  const pids = kernelText(`${group}/cgroup.procs`).match(/\d+/g) ?? [];
  const own = sumIn(pids.map((pid) => kernelText(`${proc}/${pid}/status`)).join(""), /^VmRSS:\s+(\d+) kB/gm) * 1024;
  return subgroupsOf(group).reduce((sum, name) => sum + residentBytes(proc, `${group}/${name}`), own);
}

function subgroupsOf(group: string): readonly string[] {
  try {
    return readdirSync(group, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? [entry.name] : []));
  } catch {
    return []; // The container has just exited.
  }
}

/** The container's group for each controller, "" being version 2. A process such as systemd moves to a group below it. */
function groupsIn(text: string, id: string): ReadonlyMap<string, string> {
  const groups = new Map<string, string>();
  for (const [, controllers = "", path = ""] of text.matchAll(/^\d+:([^:]*):(.*)$/gm)) {
    const parts = path.split("/");
    const own = parts.findIndex((part) => part.includes(id));
    if (own >= 0) for (const name of controllers.split(",")) groups.set(name, parts.slice(0, own + 1).join("/"));
  }
  return groups;
}

function networkOf(process: string): string | undefined {
  try {
    return readlinkSync(`${process}/ns/net`);
  } catch {
    return undefined; // The process has just ended.
  }
}

function sumIn(text: string, pattern: RegExp): number {
  let sum = 0;
  for (const match of text.matchAll(pattern)) sum += Number(match[1]);
  return sum;
}
