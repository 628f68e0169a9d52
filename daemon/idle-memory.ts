import { setFlagsFromString } from "node:v8";
import { createLoadMeter } from "../base/io/load.ts";
import { trimHeap } from "../overlay-net/io/kernel/ffi.ts";

export interface MemoryControl {
  /** The fraction of time that the process was busy since the previous call. */
  load(): number;
  residentBytes(): number;
  heapBytes(): number;
  /** Runs a garbage collection that returns all free pages to the kernel. It pauses the process. */
  collect(): void;
  setSaverMode(isOn: boolean): void;
  /** Returns the C library's free memory to the kernel. */
  trim(): void;
}

const checkIntervalMs = 15_000;
/**
 * V8's memory saver mode stays on for this many checks, which must be long enough for V8's memory reducer to run. The
 * reducer decides every eight seconds whether to run, and then performs two garbage collections.
 */
const memorySaverDurationInChecks = 2;
/**
 * Memory is released only after this many consecutive idle checks. Releasing it earlier would be wasteful: cluster
 * changes come in bursts, and the first change after a release takes 25% more CPU time.
 */
const minIdleChecks = 4;
const maxIdleLoad = 0.05;
/**
 * The periodic checks of an idle node take back about 8% after each release. Releasing that part again would pause the
 * process twice a minute, and double its CPU time.
 */
const maxGrowthRatio = { afterWork: 1.05, idle: 1.15 } as const;
/** The pause grows with the heap. It takes about 1 ms of CPU time per MB, and must stay far below the election timeout. */
const maxForcedHeapBytes = 64 * 1024 * 1024;

/**
 * Returns a periodic check that releases memory once the process is idle. V8 normally does this with its memory
 * reducer, but because of heartbeats, V8 never considers skeind idle.
 *
 * If the heap is small, the check forces a garbage collection. For a larger heap, it enables V8's memory saver mode,
 * which makes the reducer run anyway. The reducer works in short steps, but it runs again only after the old generation
 * has grown by 10 MB. The mode is enabled only temporarily, because it would slow down a busy leader.
 */
export function createIdleMemoryCheck(memory: MemoryControl): () => void {
  let bytesAfterLastRelease = 0;
  let memorySaverChecksLeft = 0;
  let idleChecks = 0;
  let growthRatio: number = maxGrowthRatio.afterWork;
  const isHeapSmall = (): boolean => memory.heapBytes() <= maxForcedHeapBytes;
  const release = (): void => {
    if (isHeapSmall()) memory.collect();
    memory.trim();
    bytesAfterLastRelease = memory.residentBytes();
    growthRatio = maxGrowthRatio.idle;
  };
  return () => {
    const isIdle = memory.load() < maxIdleLoad;
    idleChecks = isIdle ? idleChecks + 1 : 0;
    if (!isIdle) growthRatio = maxGrowthRatio.afterWork;
    if (memorySaverChecksLeft === 0) {
      // The first release needs only one idle check, so that memory left over from startup is freed promptly.
      if (idleChecks < (bytesAfterLastRelease === 0 ? 1 : minIdleChecks)) return;
      if (memory.residentBytes() <= bytesAfterLastRelease * growthRatio) return;
      if (isHeapSmall()) return release();
      memorySaverChecksLeft = memorySaverDurationInChecks;
      memory.setSaverMode(true);
      return;
    }
    memorySaverChecksLeft = isIdle ? memorySaverChecksLeft - 1 : 0;
    if (memorySaverChecksLeft > 0) return;
    memory.setSaverMode(false);
    if (isIdle) release();
  };
}

/**
 * The V8 flags that enable memory saver mode and set the heap growth. Without the heap growth setting, memory saver
 * mode keeps the heap limit very low. Even an idle process would then run another full garbage collection within two
 * minutes.
 */
const memorySaverV8Flags = {
  on: "--memory-saver-mode --heap-growing-percent=20",
  off: "--no-memory-saver-mode --heap-growing-percent=0",
} as const;

export function reduceMemoryWhenIdle(): void {
  const check = createIdleMemoryCheck({
    load: createLoadMeter(),
    residentBytes: () => process.memoryUsage.rss(),
    heapBytes: () => process.memoryUsage().heapUsed,
    collect: () => globalThis.gc?.({ type: "major", execution: "sync", flavor: "last-resort" }),
    setSaverMode: (isOn) => setFlagsFromString(isOn ? memorySaverV8Flags.on : memorySaverV8Flags.off),
    trim: trimHeap,
  });
  setInterval(check, checkIntervalMs).unref();
}
