import { randomBytes } from "node:crypto";
import type { Clock, Random } from "../clock.ts";

export const realClock: Clock = { now: () => Date.now(), monotonic: () => performance.now() };

export const realRandom: Random = { bytes: takeRandomBytes, fraction: () => Math.random() };

/**
 * Random bytes are generated in bulk, because the leader may need IDs for ten thousand new tasks at once. Generating
 * thousands of bytes takes no longer than generating the 25 bytes for one ID.
 */
const poolBytes = 4096;
let pool = randomBytes(poolBytes);

/** Takes bytes from the pool. No byte is returned twice. */
function takeRandomBytes(count: number): Uint8Array {
  if (count > pool.length) pool = randomBytes(Math.max(count, poolBytes));
  const takenBytes = pool.subarray(0, count);
  pool = pool.subarray(count);
  return takenBytes;
}
