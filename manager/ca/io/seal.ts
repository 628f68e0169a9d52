import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  hkdfSync,
  randomBytes,
  timingSafeEqual,
} from "node:crypto";
import { parseUnlockKey } from "../unlock-key.ts";

/**
 * The purpose is mixed into the key derivation, so data sealed for one purpose cannot be used for another. These
 * strings must never change.
 */
type KeyPurpose = "a manager's disk" | "a former unlock key";

const cipherName = "aes-256-gcm";
const saltBytes = 16;
const ivBytes = 12;
const tagBytes = 16;

/** Encrypts a string with an unlock key. */
export function seal(text: string, unlockKey: string, purpose: KeyPurpose): string {
  const [salt, iv] = [randomBytes(saltBytes), randomBytes(ivBytes)];
  const cipher = createCipheriv(cipherName, deriveKey(unlockKey, salt, purpose), iv);
  const encrypted = Buffer.concat([cipher.update(text, "utf8"), cipher.final()]);
  return Buffer.concat([salt, iv, cipher.getAuthTag(), encrypted]).toString("base64");
}

/** Decrypts a sealed string. Returns undefined if the key is wrong or the data was tampered with. */
export function unseal(sealed: string, unlockKey: string, purpose: KeyPurpose): string | undefined {
  const bytes = Buffer.from(sealed, "base64");
  const [ivAt, tagAt, textAt] = [saltBytes, saltBytes + ivBytes, saltBytes + ivBytes + tagBytes];
  if (bytes.length < textAt) return undefined;
  const key = deriveKey(unlockKey, bytes.subarray(0, ivAt), purpose);
  const decipher = createDecipheriv(cipherName, key, bytes.subarray(ivAt, tagAt), { authTagLength: tagBytes });
  decipher.setAuthTag(bytes.subarray(tagAt, textAt));
  try {
    return Buffer.concat([decipher.update(bytes.subarray(textAt)), decipher.final()]).toString("utf8");
  } catch {
    return undefined; // Only the authentication tag check can fail here.
  }
}

/** Returns a fingerprint of an unlock key, from which the key cannot be recovered. */
export function fingerprintUnlockKey(unlockKey: string): string {
  return createHash("sha256").update("skein unlock key").update(parseUnlockKey(unlockKey)).digest("hex").slice(0, 16);
}

/**
 * The fields of a request for a previous unlock key. The requesting node computes its proof over these fields (see
 * `createProof`).
 */
export interface KeyRequest {
  readonly nodeId: string;
  /** The fingerprint of the requested key. */
  readonly lockedBy: string;
  readonly nonce: Uint8Array;
}

/** Computes a proof that the requester has the unlock key, without revealing the key. */
export function createProof(unlockKey: string, { nodeId, lockedBy, nonce }: KeyRequest): Buffer {
  const key = Buffer.from(hkdfSync("sha256", parseUnlockKey(unlockKey), nonce, "skein knows the unlock key", 32));
  return createHmac("sha256", key)
    .update(JSON.stringify([nodeId, lockedBy]))
    .digest();
}

export function verifyProof(proof: Uint8Array, unlockKey: string, request: KeyRequest): boolean {
  const expected = createProof(unlockKey, request);
  return proof.length === expected.length && timingSafeEqual(proof, expected);
}

/** An unlock key is 32 random bytes, so no slow key derivation is needed. */
function deriveKey(unlockKey: string, salt: Uint8Array, purpose: KeyPurpose): Buffer {
  return Buffer.from(hkdfSync("sha256", parseUnlockKey(unlockKey), salt, `skein seals ${purpose}`, 32));
}
