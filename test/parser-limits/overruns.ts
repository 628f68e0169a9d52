import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

export interface ResourceLimits {
  /**
   * The CPU time limit per input. The limit uses CPU time, because wall-clock time depends on the host's load. A
   * runaway parser takes minutes or never finishes.
   */
  readonly cpuMs: number;
  readonly memoryMb: number;
}

/**
 * Runs a module's `stressCases` in child processes. Returns a line for each attempt that exceeded the limits or threw
 * an unexpected error. If an input takes too long, the child process is killed, and the remaining inputs of that case
 * are skipped.
 */
export async function findOverruns(
  table: URL,
  cap: ResourceLimits = { cpuMs: 10_000, memoryMb: 512 },
): Promise<readonly string[]> {
  const found: string[] = [];
  for (let next: number | undefined = 0; next !== undefined; ) {
    const run = await runCasesFromIndex(table, next, cap);
    found.push(...run.found);
    next = run.next;
  }
  return found;
}

interface Run {
  readonly found: readonly string[];
  /** The index of the case at which to resume, if the child process died during a case. Undefined if all cases ran. */
  readonly next: number | undefined;
}

/** A message from the child process: the start of an attempt, a case's failures, or completion. */
type ChildMessage =
  | { readonly at: number; readonly attempt: string }
  | { readonly wrong: readonly string[] }
  | { over: true };

async function runCasesFromIndex(table: URL, first: number, { cpuMs, memoryMb }: ResourceLimits): Promise<Run> {
  const program = fileURLToPath(new URL("./child.ts", import.meta.url));
  const args = [`--max-old-space-size=${memoryMb}`, program, table.href, `${first}`];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
  const closed = new Promise<string>((resolve) => child.on("close", (code, signal) => resolve(`${signal ?? code}`)));
  let stderr = "";
  child.stderr.on("data", (bytes: Buffer) => {
    stderr = `${stderr}${bytes}`.slice(-2_000);
  });
  let before = 0;
  const watch = setInterval(() => {
    if (readCpuMs(child.pid) - before > cpuMs) child.kill("SIGKILL");
  }, 100);
  const found: string[] = [];
  let latest = { at: first - 1, attempt: "loading the module" };
  for await (const line of createInterface(child.stdout)) {
    before = readCpuMs(child.pid);
    const message = JSON.parse(line) as ChildMessage; // The cast matches the output of child.ts.
    if ("over" in message) latest = { at: Number.POSITIVE_INFINITY, attempt: "" };
    else if ("wrong" in message) found.push(...message.wrong);
    else latest = message;
  }
  clearInterval(watch);
  const end = await closed;
  if (latest.at === Number.POSITIVE_INFINITY) return { found, next: undefined };
  if (latest.at < first) throw new Error(`failed to run ${table.href}: ${stderr}`);
  return { found: [...found, `${latest.attempt} ended the process (${end})`], next: latest.at + 1 };
}

/** Returns the CPU time of a process across all its threads, or 0 if it has exited. */
function readCpuMs(pid: number | undefined): number {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)?.split(" ") ?? [];
    const [user, system] = fields.slice(11, 13).map(Number);
    return ((user ?? 0) + (system ?? 0)) * 10; // Linux reports CPU time in hundredths of a second.
  } catch {
    return 0;
  }
}
