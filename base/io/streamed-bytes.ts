import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/*
 * Node.js allocates a buffer for every read from a socket, and V8 frees these buffers only after tens of megabytes have
 * accumulated. Streaming gigabytes would therefore increase memory usage by about 100 MB. To prevent that, a minor
 * (young generation) garbage collection runs after this many bytes. It takes about a millisecond, regardless of the
 * size of the cluster state.
 */

const minorGcIntervalBytes = 4 * 1024 * 1024;
/**
 * Buffers that are queued for a slow receiver survive minor garbage collections, so only a full collection can free
 * them. A full collection runs when memory usage has grown by `growthBytes`. It is skipped if the heap exceeds
 * `maxHeapBytes`, because the pause could then delay a heartbeat.
 */
const fullGcThresholds = { growthBytes: 12 * 1024 * 1024, maxHeapBytes: 128 * 1024 * 1024 } as const;
let uncollectedBytes = 0;
/** The lowest memory usage since the last full garbage collection. */
let lowestUsageBytes = Number.POSITIVE_INFINITY;
let collectGarbage: NodeJS.GCFunction | undefined;

/**
 * Call this for every chunk of a bulk transfer. It periodically runs the garbage collector to free the buffers of
 * earlier chunks.
 */
export function countStreamedBytes(bytes: number): void {
  uncollectedBytes += bytes;
  if (uncollectedBytes < minorGcIntervalBytes) return;
  uncollectedBytes = 0;
  collectGarbage ??= getGcFunction();
  collectGarbage({ type: "minor" });
  const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  const usedBytes = heapBytes + bufferBytes;
  lowestUsageBytes = Math.min(lowestUsageBytes, usedBytes);
  if (usedBytes - lowestUsageBytes < fullGcThresholds.growthBytes || heapBytes > fullGcThresholds.maxHeapBytes) return;
  lowestUsageBytes = Number.POSITIVE_INFINITY;
  collectGarbage();
}

/**
 * Returns V8's `gc` function. It is read from a new context, because `--expose-gc` affects only contexts that are
 * created after the flag is set.
 */
function getGcFunction(): NodeJS.GCFunction {
  setFlagsFromString("--expose-gc");
  return runInNewContext("gc");
}
