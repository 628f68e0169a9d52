/** Enough to divide clients almost evenly among dozens of backends. Each share is an element of an nft map. */
const shares = 256;

/**
 * Assigns shares of the clients to backends: the index of the backend for each share. A backend that is added or removed changes only its
 * own shares, and every node computes the same result. This is rendezvous hashing: Thaler and Ravishankar, 1998.
 */
export function assignShares(backends: readonly number[]): readonly number[] {
  return Array.from({ length: shares }, (_, share) => ownerOf(share, backends));
}

/** The index of the backend for one share. */
export function ownerOf(share: number, backends: readonly number[]): number {
  const salt = mix(share + 1);
  const weights = backends.map((backend) => mix(backend ^ salt));
  return weights.indexOf(Math.max(...weights));
}

/** Spreads neighbouring numbers over all 32 bits, like the last step of MurmurHash3. */
function mix(value: number): number {
  const half = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const whole = Math.imul(half ^ (half >>> 13), 0xc2b2ae35);
  return (whole ^ (whole >>> 16)) >>> 0;
}
