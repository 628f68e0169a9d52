import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/*
 * Node.js allocates a buffer for every read from a socket, and V8 frees these buffers only after tens of megabytes have
 * accumulated. A stream of gigabytes would therefore add about 100 MB to the process. A collection of the young
 * generation frees the buffers in about a millisecond, regardless of the size of the cluster state.
 */

const collectionBytes = 4 * 1024 * 1024;
let uncollectedBytes = 0;
let collect: NodeJS.GCFunction | undefined;

/** Call this for every chunk of a bulk transfer. It frees the buffers of earlier chunks at regular intervals. */
export function countStreamedBytes(bytes: number): void {
  uncollectedBytes += bytes;
  if (uncollectedBytes < collectionBytes) return;
  uncollectedBytes = 0;
  collect ??= getCollectFunction();
  collect({ type: "minor" });
}

/** The flag affects only the contexts that are created after it has been set. */
function getCollectFunction(): NodeJS.GCFunction {
  setFlagsFromString("--expose-gc");
  return runInNewContext("gc");
}
