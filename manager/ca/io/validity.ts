import { X509Certificate } from "node:crypto";
import type { Validity } from "../renewal.ts";

/** Returns the validity period of the first certificate in the PEM. */
export function getValidity(certificate: string): Validity {
  const parsed = new X509Certificate(certificate);
  return { notBefore: Date.parse(parsed.validFrom), notAfter: Date.parse(parsed.validTo) };
}

/** Whether two certificates (PEM) have the same key. An expired certificate may be reissued for the same key. */
export function hasSameKey(left: string, right: string): boolean {
  return left === right || new X509Certificate(left).publicKey.equals(new X509Certificate(right).publicKey);
}
