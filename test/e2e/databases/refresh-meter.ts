import { readFileSync, writeFileSync } from "node:fs";
import { assertPresent } from "../../../base/assert.ts";
import { lab } from "../harness/cluster.ts";
import type { VolumeDisk } from "./volume-disk.ts";

export interface Usage {
  readonly writtenMb: number;
  /** Includes the children that have exited, such as rsync. */
  readonly cpuSeconds: number;
  /** The highest resident memory of skeind since the meter was started. */
  readonly peakMb: number;
}

const ticksPerSecond = 100;

export async function findAgentPid(host: string): Promise<number> {
  const status = (await lab.status()).find(({ name }) => name === host);
  return assertPresent(status?.skein?.pid ?? undefined, `the PID of skeind on ${host}`);
}

/** Starts to measure a host's skeind, and the disk that only skeind writes to. The returned function reads the totals. */
export async function startMeter(host: string, disk: VolumeDisk): Promise<() => Promise<Usage>> {
  const pid = await findAgentPid(host);
  writeFileSync(`/proc/${pid}/clear_refs`, "5"); // Resets the peak of the resident memory.
  return async () => {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8")
      .replace(/^.*\) /s, "")
      .split(" ");
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
    const peakKibibytes = Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
    return {
      writtenMb: (await disk.readWrittenBytes()) / 1e6,
      cpuSeconds: ticks / ticksPerSecond,
      peakMb: (peakKibibytes * 1_024) / 1e6,
    };
  };
}
