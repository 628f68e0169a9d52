import { createPrivateKey, X509Certificate } from "node:crypto";
import type { Random } from "../../../../../base/clock.ts";
import type { IssuedCertificate } from "../../../../../model/http/certificate.ts";
import type { AcmeAccount } from "../../../../../model/http/ingress.ts";
import { createRoot, type Issuer, type Root } from "../../../../ca/io/certificate.ts";
import { decode, encode, integer, oids, readItems, readOctetString } from "../../../../ca/io/der.ts";
import { generateKey, getPublicKey } from "../../../../ca/io/key.ts";
import { getValidity } from "../../../../ca/io/validity.ts";
import { getExtension } from "../../../../ca/io/x509.ts";
import { dayMs, hourMs } from "../state.ts";
import { getThumbprint } from "./jws.ts";

const internalCertificateLifetimeMs = 90 * dayMs;
const maxChainLength = 32 * 1024;

export function createAcmeAccount(): AcmeAccount {
  const key = generateKey();
  return { key, thumbprint: getThumbprint(key) };
}

/** Creates the internal CA. It gets a unique name, because a client may trust the internal CAs of several clusters. */
export function createInternalCa(now: number, random: Random): Root {
  return createRoot(now, random, `Skein Ingress CA ${Buffer.from(random.bytes(4)).toString("hex")}`);
}

/**
 * `otherTimes` are times that could be the real time if the leader's clock is wrong. The certificate is also valid at
 * those times.
 */
export function issueInternal(
  issuer: Issuer,
  host: string,
  now: number,
  random: Random,
  otherTimes: readonly number[] = [],
): IssuedCertificate {
  const key = generateKey();
  // Backdate the certificate, so that clients whose clock is behind accept it.
  const validity = {
    notBefore: Math.min(now, ...otherTimes) - hourMs,
    notAfter: Math.max(now + internalCertificateLifetimeMs, ...otherTimes),
  };
  const subject = { names: [host], addresses: [], publicKey: getPublicKey(key), validity };
  const chain = issuer.signServer(subject, random, "Skein Ingress");
  return { chain, key, ...getValidity(chain) };
}

/** Parses the CA's response. Returns undefined unless it is a certificate chain for this host and key. */
export function parseIssuedCertificate(response: string, host: string, key: string): IssuedCertificate | undefined {
  const blocks = response.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  try {
    const certificates = blocks.map((block) => new X509Certificate(block));
    const [leaf] = certificates;
    const chain = certificates.map(String).join("");
    const hasHost = leaf?.subjectAltName?.split(", ").includes(`DNS:${host}`) === true;
    const isUsable = hasHost && leaf.checkPrivateKey(createPrivateKey(key)) && chain.length <= maxChainLength;
    return isUsable ? { chain, key, ...getValidity(chain) } : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the certificate's identifier for RFC 9773, or undefined if it has no authority key identifier. */
export function getRenewalId(chain: string): string | undefined {
  const extension = getExtension(chain, oids.authorityKeyIdentifier);
  if (extension === undefined) return undefined;
  const keyId = readItems(decode(readOctetString(readItems(extension).at(-1)))).find(({ type }) => type === 0)?.value;
  if (typeof keyId !== "string") return undefined;
  // Strip the DER tag and length. They always take two bytes, because a serial number has at most 20 bytes.
  const serial = encode(integer(Buffer.from(new X509Certificate(chain).serialNumber, "hex"))).subarray(2);
  return `${Buffer.from(keyId, "latin1").toString("base64url")}.${serial.toString("base64url")}`;
}
