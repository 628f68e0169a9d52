import { createPublicKey, generateKeyPairSync, type KeyObject } from "node:crypto";

/** Creates an ECDSA P-256 private key (PKCS #8, PEM). */
export function generateKey(): string {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return privateKey.export({ type: "pkcs8", format: "pem" }).toString();
}

/** Returns the public key for a private key, in the format used in signing requests and certificates (SPKI, DER). */
export function getPublicKey(key: string | KeyObject): Buffer {
  return createPublicKey(key).export({ type: "spki", format: "der" });
}
