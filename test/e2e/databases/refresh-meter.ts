import { readFileSync, writeFileSync } from "node:fs";
import { assertPresent } from "../../../base/assert.ts";
import { lab } from "../harness/cluster.ts";

interface Usage {
  readonly writtenBytes: number;
  readonly cpuSeconds: number;
}

const ticksPerSecond = 100;

function readField(pid: number, file: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(readFileSync(`/proc/${pid}/${file}`, "utf8"))?.[1]);
}

/**
 * Both counters include the children that have exited, such as rsync. The written bytes are an upper bound: a kernel with
 * large folios on ext4 counts each dirty folio in full, although it writes only the changed blocks.
 */
function readUsage(pid: number): Usage {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8")
    .replace(/^.*\) /s, "")
    .split(" ");
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
  return { writtenBytes: readField(pid, "io", "write_bytes"), cpuSeconds: ticks / ticksPerSecond };
}

/** Starts to measure a host's skeind. The returned function describes its usage for each of `count` refreshes. */
export async function startMeter(host: string): Promise<(count: number) => string> {
  const status = (await lab.status()).find(({ name }) => name === host);
  const pid = assertPresent(status?.skein?.pid ?? undefined, `the PID of skeind on ${host}`);
  writeFileSync(`/proc/${pid}/clear_refs`, "5"); // Resets the peak of the resident memory.
  const before = readUsage(pid);
  return (count) => {
    const { writtenBytes, cpuSeconds } = readUsage(pid);
    const written = ((writtenBytes - before.writtenBytes) / count / 1e6).toFixed(1);
    const cpu = ((cpuSeconds - before.cpuSeconds) / count).toFixed(1);
    const peak = Math.round((readField(pid, "status", "VmHWM") * 1_024) / 1e6);
    return `up to ${written} MB written and ${cpu} CPU seconds per refresh, and at most ${peak} MB in skeind`;
  };
}
