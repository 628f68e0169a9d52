import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/*
 * Node.js allocates a buffer for every read from a socket, and V8 frees these buffers only after tens of megabytes have
 * accumulated. A stream of gigabytes would therefore add about 100 MB to the process. A collection of the young
 * generation frees the buffers in about a millisecond, regardless of the size of the cluster state.
 */

const collectionBytes = 4 * 1024 * 1024;
/**
 * A buffer that waits for a slow receiver survives, and only a full collection frees it. A full collection runs when
 * memory usage has grown by `growthBytes`, unless the heap is so large that the pause could delay a heartbeat.
 */
const fullCollection = { growthBytes: 12 * 1024 * 1024, maxHeapBytes: 128 * 1024 * 1024 } as const;
let uncollectedBytes = 0;
/** The lowest memory usage since the last full collection. */
let lowestBytes = Number.POSITIVE_INFINITY;
let collect: NodeJS.GCFunction | undefined;

/** Call this for every chunk of a bulk transfer. It frees the buffers of earlier chunks at regular intervals. */
export function countStreamedBytes(bytes: number): void {
  uncollectedBytes += bytes;
  if (uncollectedBytes < collectionBytes) return;
  uncollectedBytes = 0;
  collect ??= getCollectFunction();
  collect({ type: "minor" });
  const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  const usedBytes = heapBytes + bufferBytes;
  lowestBytes = Math.min(lowestBytes, usedBytes);
  if (usedBytes - lowestBytes < fullCollection.growthBytes || heapBytes > fullCollection.maxHeapBytes) return;
  lowestBytes = Number.POSITIVE_INFINITY;
  collect();
}

/** The flag affects only the contexts that are created after it has been set. */
function getCollectFunction(): NodeJS.GCFunction {
  setFlagsFromString("--expose-gc");
  return runInNewContext("gc");
}
