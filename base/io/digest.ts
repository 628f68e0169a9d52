import { createHash, hash } from "node:crypto";

/**
 * Returns an order-independent digest of a set of strings. The digest is the first 132 bits of a SHA-256 hash. The
 * strings must not contain line breaks. Serialized JSON meets this requirement.
 */
export function digestStrings(strings: readonly string[]): string {
  return hash("sha256", strings.toSorted().join("\n"), "base64").slice(0, 22);
}

/**
 * Caches digests. After a leader change, all workers reconnect at once, and many of them need the digest of the same
 * config.
 */
const digestCache = new WeakMap<object, string>();

/**
 * Returns the digest of an immutable value's JSON. The leader and the workers must compute the same digest for the same
 * value.
 */
export function digestJson(value: object): string {
  const digest = digestCache.get(value) ?? digestStrings([JSON.stringify(value)]);
  digestCache.set(value, digest);
  return digest;
}

export function getContentDigest(bytes: Uint8Array): string {
  return `sha256:${createHash("sha256").update(bytes).digest("hex")}`;
}
