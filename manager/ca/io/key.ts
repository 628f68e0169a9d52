import { createPublicKey, generateKeyPairSync, type KeyObject } from "node:crypto";

/** Creates an ECDSA P-256 private key (PKCS #8, PEM). */
export function generateKey(): string {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return privateKey.export({ type: "pkcs8", format: "pem" }).toString();
}

/** The public key of a private key, in the form that requests and certificates contain (SPKI, DER). */
export function getPublicKey(key: string | KeyObject): Buffer {
  return createPublicKey(key).export({ type: "spki", format: "der" });
}
