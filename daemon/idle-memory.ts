import { setFlagsFromString } from "node:v8";
import { createLoadMeter } from "../base/io/load.ts";
import { trimHeap } from "../overlay-net/io/kernel/foreign.ts";

export interface MemoryPort {
  /** The share of time that the process has worked since the call before. */
  load(): number;
  residentBytes(): number;
  setSaverMode(isOn: boolean): void;
  /** Returns the C library's free memory to the kernel. */
  trim(): void;
}

const checkMs = 15_000;
/** V8's memory reducer looks every eight seconds whether to run, and then collects twice. */
const saverChecks = 2;
/** Changes come in series, and the first one after a reduction takes a quarter more processor time. */
const idleChecksMin = 4;
const idleLoadMax = 0.05;
const growthMax = 1.05;

/**
 * Returns a regular check that gives memory back once the process is idle. V8 never takes a process with heartbeats for idle, so its memory
 * reducer runs in saver mode only. That mode would slow a busy leader down, and a forced collection would stop it for a moment.
 */
export function idleMemoryCheck(port: MemoryPort): () => void {
  let reducedBytes = 0;
  let checksLeft = 0;
  let idleChecks = 0;
  return () => {
    const isIdle = port.load() < idleLoadMax;
    idleChecks = isIdle ? idleChecks + 1 : 0;
    if (checksLeft === 0) {
      // What the start of the process has left is given back at once.
      if (idleChecks < (reducedBytes === 0 ? 1 : idleChecksMin)) return;
      if (port.residentBytes() <= reducedBytes * growthMax) return;
      checksLeft = saverChecks;
      port.setSaverMode(true);
      return;
    }
    checksLeft = isIdle ? checksLeft - 1 : 0;
    if (checksLeft > 0) return;
    port.setSaverMode(false);
    if (!isIdle) return;
    port.trim();
    reducedBytes = port.residentBytes();
  };
}

/** Saver mode alone would leave the heap so little room that even an idle process collects all of it again within two minutes. */
const saverFlags = {
  on: "--memory-saver-mode --heap-growing-percent=20",
  off: "--no-memory-saver-mode --heap-growing-percent=0",
} as const;

export function reduceMemoryWhenIdle(): void {
  const check = idleMemoryCheck({
    load: createLoadMeter(),
    residentBytes: () => process.memoryUsage.rss(),
    setSaverMode: (isOn) => setFlagsFromString(isOn ? saverFlags.on : saverFlags.off),
    trim: trimHeap,
  });
  setInterval(check, checkMs).unref();
}
