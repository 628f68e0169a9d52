import { createHash, randomBytes } from "node:crypto";

/** Lets secret scanners recognize a leaked token. */
const prefix = "skein_";

/** Generates a 256-bit bearer token and its hex SHA-256 digest. Managers receive only the digest. */
export function generateToken(): { readonly token: string; readonly digest: string } {
  const token = `${prefix}${randomBytes(32).toString("hex")}`;
  return { token, digest: createHash("sha256").update(token).digest("hex") };
}
