import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { basename } from "node:path";
import type { HostPlan } from "./plan.ts";

/**
 * The environment variable that marks all processes of a lab. Its value is `lab/host`. Unlike a PID file, such a marker
 * cannot become stale.
 */
export const labMarkerVariable = "SKEIN_LAB";

/** A process of this machine. */
export interface ProcessInfo {
  readonly pid: number;
  readonly parent: number;
  /** The state letter, as in ps: R, S, D, T (stopped), Z (zombie). */
  readonly state: string;
  /** The process id in each nested namespace, the outermost first. */
  readonly innerPids: readonly number[];
  readonly pidNamespace: string;
  readonly argv: readonly string[];
  readonly mark: string;
}

/** The running processes of one host. */
export interface HostProcesses {
  /**
   * PID 1 of the host. The host is powered on as long as this process runs. When the process exits, the kernel kills
   * the host's other processes.
   */
  readonly init: ProcessInfo | undefined;
  readonly engine: ProcessInfo | undefined;
  readonly agent: ProcessInfo | undefined;
  /** All processes of the host, including those in containers. */
  readonly all: readonly ProcessInfo[];
}

/** Finds one host's processes in the process table. */
export function findHostProcesses(table: readonly ProcessInfo[], host: Pick<HostPlan, "lab" | "name">): HostProcesses {
  const hostMarker = `${host.lab}/${host.name}`;
  const init = table.find((row) => row.mark === hostMarker && isInit(row));
  if (init === undefined) return { init: undefined, engine: undefined, agent: undefined, all: [] };
  const daemons = table.filter((row) => row.parent === init.pid && row.state !== "Z");
  return {
    init,
    engine: daemons.find((row) => basename(row.argv[0] ?? "") === "dockerd"),
    agent: daemons.find(
      ({ argv }) => argv.some((word) => /\/daemon\/main\.(ts|cjs)$/.test(word)) && !argv.includes("--standby-dns"),
    ),
    all: findNamespaceProcesses(table, init),
  };
}

/** Returns PID 1 of every host in a lab, regardless of the lab's configured size. */
export function findInitProcesses(table: readonly ProcessInfo[], lab: string): readonly ProcessInfo[] {
  return table.filter((row) => row.mark.startsWith(`${lab}/`) && isInit(row));
}

/** Returns the processes in the host's PID namespace. Includes their descendants that run in container namespaces. */
function findNamespaceProcesses(table: readonly ProcessInfo[], init: ProcessInfo): readonly ProcessInfo[] {
  const members = new Set(table.filter((row) => row.pidNamespace === init.pidNamespace).map((row) => row.pid));
  for (let before = 0; before !== members.size; ) {
    before = members.size;
    for (const row of table) if (members.has(row.parent)) members.add(row.pid);
  }
  return table.filter((row) => members.has(row.pid));
}

function isInit(row: ProcessInfo): boolean {
  return row.innerPids.length === 2 && row.innerPids[1] === 1 && row.state !== "Z";
}

/** Lists all processes on this machine, skipping any that exit during the scan. */
export function readProcesses(): readonly ProcessInfo[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      try {
        return [readProcess(Number(name))];
      } catch {
        return []; // The process exited after /proc was listed.
      }
    });
}

function readProcess(pid: number): ProcessInfo {
  const argv = splitOnNul(readFileSync(`/proc/${pid}/cmdline`, "utf8"));
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  const isKernelThread = argv.length === 0;
  return {
    pid,
    argv,
    ...parseStatus(status),
    pidNamespace: isKernelThread ? "" : readlinkSync(`/proc/${pid}/ns/pid`),
    mark: isKernelThread ? "" : findLabMarker(readFileSync(`/proc/${pid}/environ`, "utf8")),
  };
}

/** Returns the CPU time of a process in hundredths of a second, or 0 if it has exited. */
export function readCpuTime(pid: number): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The process name is in parentheses and may contain spaces. utime and stime are the 12th and 13th fields after it.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return Number(fields[11]) + Number(fields[12]);
  } catch {
    return 0;
  }
}

/** Parses the required fields of /proc/PID/status. */
export function parseStatus(text: string): Pick<ProcessInfo, "parent" | "state" | "innerPids"> {
  const field = (name: string): string => new RegExp(`^${name}:\\s*(.*)$`, "m").exec(text)?.[1] ?? "";
  return {
    parent: Number(field("PPid")),
    state: field("State").slice(0, 1),
    innerPids: field("NSpid").split(/\s+/).map(Number),
  };
}

function findLabMarker(environment: string): string {
  const entry = splitOnNul(environment).find((word) => word.startsWith(`${labMarkerVariable}=`));
  return entry?.slice(labMarkerVariable.length + 1) ?? "";
}

function splitOnNul(nulSeparatedText: string): readonly string[] {
  return nulSeparatedText.split("\0").filter((word) => word !== "");
}

export function sendSignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}
