import { closeSync, fdatasyncSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { availableParallelism, release } from "node:os";
import { join } from "node:path";
import type { RunScope } from "../test/run-scope.ts";
import { summarize } from "./load.ts";

/** Describes the host, because the results can only be interpreted with that information. */
export function describeMachine(scope: RunScope): string {
  const model = /^model name\s*: (.*)$/m.exec(readFileSync("/proc/cpuinfo", "latin1"))?.[1] ?? process.arch;
  const [load = ""] = readFileSync("/proc/loadavg", "latin1").split(" ");
  const { p50Ms, p99Ms } = measureSyncTimes(scope.directory);
  return [
    `host: ${availableParallelism()} cores (${model}), Linux ${release()}, Node ${process.version}`,
    `load average before the run: ${load}`,
    `512-byte write and fdatasync: p50 ${p50Ms.toFixed(2)} ms, p99 ${p99Ms.toFixed(2)} ms`,
  ].join("\n");
}

function measureSyncTimes(directory: string): { readonly p50Ms: number; readonly p99Ms: number } {
  const path = join(directory, "sync-probe");
  const file = openSync(path, "w");
  writeSync(file, Buffer.alloc(512 * 1024));
  fdatasyncSync(file);
  const times = Array.from({ length: 500 }, (_, at) => {
    const start = performance.now();
    writeSync(file, Buffer.alloc(512, at), 0, 512, at * 512);
    fdatasyncSync(file);
    return performance.now() - start;
  });
  closeSync(file);
  rmSync(path);
  return summarize(times);
}
