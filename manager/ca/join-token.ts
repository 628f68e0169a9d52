import { createHash, createHmac, timingSafeEqual } from "node:crypto";
import { toHex } from "../../base/bytes.ts";
import type { Instant } from "../../base/clock.ts";
import { type Cluster, type DerivedToken, getParentTokens } from "../../model/cluster/cluster.ts";
import type { Role } from "../../model/node/node.ts";
import { SkeinError } from "../../model/shared/error.ts";

/** A parsed join token: the digest of the root certificate to trust, and the secret that permits joining. */
export interface JoinToken {
  /** The SHA-256 of the root certificate's PEM bytes, in hexadecimal. */
  readonly digest: string;
  readonly secret: string;
}

const digestLength = 50;
const secretLength = 25;
export const secretBytes = 16;
const tokenPattern = /^SWMTKN-1-([0-9a-z]{50})-([0-9a-z]{25})$/;

/** Creates a join token in Swarm's format from the cluster's root certificate (PEM) and 16 random bytes. */
export function createJoinToken(root: string, random: Uint8Array): string {
  return `SWMTKN-1-${toBase36(hashRoot(root), digestLength)}-${toBase36(toHex(random.subarray(0, secretBytes)), secretLength)}`;
}

/**
 * Derives a new token from `parent`, in the same format. The secret of the new token does not reveal the secret of
 * `parent`.
 */
export function deriveJoinToken(parent: string, id: string): string {
  const secret = createHmac("sha256", parent).update(id).digest().subarray(0, secretBytes);
  return `${parent.slice(0, -secretLength)}${toBase36(toHex(secret), secretLength)}`;
}

/**
 * Returns the settings of a token created by `deriveJoinToken`, or undefined for any other token. Throws INVALID if the
 * token has expired.
 */
export function findDerivedToken(token: string, cluster: Cluster, now: Instant): DerivedToken | undefined {
  const found = cluster.derivedTokens?.find(({ id, role }) =>
    isEqualConstantTime(token.trim(), deriveJoinToken(getParentTokens(cluster)[role], id)),
  );
  if (found?.expiresAt === undefined || now < found.expiresAt) return found;
  const reason = `the join token expired at ${new Date(found.expiresAt).toISOString()}: create a new token with \`skein swarm join-token\``;
  throw new SkeinError("INVALID", { reason });
}

/** Throws SkeinError UNKNOWN (status 500, like Docker) if the text is not a token. */
export function parseJoinToken(text: string): JoinToken {
  const match = tokenPattern.exec(text.trim());
  if (match?.[1] === undefined || match[2] === undefined)
    throw new SkeinError("UNKNOWN", { reason: "invalid join token" });
  return { digest: base36ToHex(match[1]).padStart(64, "0"), secret: match[2] };
}

/**
 * Returns the root certificate's fingerprint as Swarm computes it: the SHA-256 of the PEM bytes, exactly as they are
 * sent.
 */
export function hashRoot(root: string): string {
  return createHash("sha256").update(root).digest("hex");
}

/**
 * Returns the role that a join token grants. Throws SkeinError INVALID if it matches neither of the cluster's tokens.
 */
export function getTokenRole(token: string, tokens: { readonly worker: string; readonly manager: string }): Role {
  if (isEqualConstantTime(token.trim(), tokens.manager)) return "manager";
  if (isEqualConstantTime(token.trim(), tokens.worker)) return "worker";
  throw new SkeinError("INVALID", { reason: "A valid join token is necessary to join this cluster" });
}

function toBase36(hex: string, length: number): string {
  return BigInt(`0x${hex}`).toString(36).padStart(length, "0");
}

function base36ToHex(text: string): string {
  let value = 0n;
  for (const digit of text) value = value * 36n + BigInt(Number.parseInt(digit, 36));
  return value.toString(16);
}

/** Compares in constant time, so that the duration does not reveal how much of a guess is right. */
function isEqualConstantTime(left: string, right: string): boolean {
  const [first, second] = [left, right].map((text) => createHash("sha256").update(text).digest());
  return first !== undefined && second !== undefined && timingSafeEqual(first, second);
}
