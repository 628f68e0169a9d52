/** Enough buckets to divide clients almost evenly among dozens of backends. Each bucket is an nft map element. */
const bucketCount = 256;

/**
 * Returns the backend index for each hash bucket of clients, using rendezvous hashing (Thaler and Ravishankar, 1998).
 * Every node computes the same result. When a backend is added or removed, only the buckets of that backend are
 * reassigned.
 */
export function assignBuckets(backends: readonly number[]): readonly number[] {
  return Array.from({ length: bucketCount }, (_, bucket) => pickBackend(bucket, backends));
}

/** Returns the backend index for one bucket. */
export function pickBackend(bucket: number, backends: readonly number[]): number {
  const salt = mixBits(bucket + 1);
  const weights = backends.map((backend) => mixBits(backend ^ salt));
  return weights.indexOf(Math.max(...weights));
}

/** Spreads similar numbers over all 32 bits, like the MurmurHash3 finalizer. */
function mixBits(value: number): number {
  const firstRound = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const secondRound = Math.imul(firstRound ^ (firstRound >>> 13), 0xc2b2ae35);
  return (secondRound ^ (secondRound >>> 16)) >>> 0;
}
