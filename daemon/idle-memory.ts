import { setFlagsFromString } from "node:v8";
import { createLoadMeter } from "../base/io/load.ts";
import { trimHeap } from "../overlay-net/io/kernel/ffi.ts";

export interface MemoryControl {
  /** The fraction of time that the process was busy since the previous call. */
  load(): number;
  residentBytes(): number;
  setSaverMode(isOn: boolean): void;
  /** Returns the C library's free memory to the kernel. */
  trim(): void;
}

const checkIntervalMs = 15_000;
/**
 * The number of checks for which memory saver mode stays on. V8's memory reducer decides every eight seconds whether to
 * run, and then runs two collections.
 */
const memorySaverCheckCount = 2;
/**
 * The number of consecutive idle checks before memory is released. Cluster changes come in bursts, and the first change
 * after releasing memory takes 25% more CPU time.
 */
const minIdleChecks = 4;
const maxIdleLoad = 0.05;
const maxGrowthRatio = 1.05;

/**
 * Returns a periodic check that releases memory once the process is idle. V8's memory reducer normally runs in an idle
 * process, but heartbeats keep V8 from ever considering skeind idle. The check therefore enables V8's memory saver
 * mode, which also lets the reducer run. The mode is enabled only temporarily, because it would slow down a busy
 * leader. Forcing a garbage collection instead would pause the process.
 */
export function createIdleMemoryCheck(memory: MemoryControl): () => void {
  let reducedBytes = 0;
  let checksLeft = 0;
  let idleChecks = 0;
  return () => {
    const isIdle = memory.load() < maxIdleLoad;
    idleChecks = isIdle ? idleChecks + 1 : 0;
    if (checksLeft === 0) {
      // Memory left over from startup is released immediately.
      if (idleChecks < (reducedBytes === 0 ? 1 : minIdleChecks)) return;
      if (memory.residentBytes() <= reducedBytes * maxGrowthRatio) return;
      checksLeft = memorySaverCheckCount;
      memory.setSaverMode(true);
      return;
    }
    checksLeft = isIdle ? checksLeft - 1 : 0;
    if (checksLeft > 0) return;
    memory.setSaverMode(false);
    if (!isIdle) return;
    memory.trim();
    reducedBytes = memory.residentBytes();
  };
}

/**
 * Memory saver mode is combined with a heap growth setting. On its own, the mode makes the heap limit so tight that
 * even an idle process runs another full collection within two minutes.
 */
const memorySaverV8Flags = {
  on: "--memory-saver-mode --heap-growing-percent=20",
  off: "--no-memory-saver-mode --heap-growing-percent=0",
} as const;

export function reduceMemoryWhenIdle(): void {
  const check = createIdleMemoryCheck({
    load: createLoadMeter(),
    residentBytes: () => process.memoryUsage.rss(),
    setSaverMode: (isOn) => setFlagsFromString(isOn ? memorySaverV8Flags.on : memorySaverV8Flags.off),
    trim: trimHeap,
  });
  setInterval(check, checkIntervalMs).unref();
}
