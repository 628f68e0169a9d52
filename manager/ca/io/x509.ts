import { createHash, type KeyObject, sign, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import type { Random } from "../../../base/clock.ts";
import type { Validity } from "../renewal.ts";
import {
  type Asn1,
  bits,
  boolean,
  decode,
  encode,
  integer,
  nullValue,
  octets,
  oid,
  oids,
  readBitString,
  readItems,
  readOctetString,
  sequence,
  setOf,
  tagged,
  time,
  utf8,
} from "./der.ts";
import { toPem } from "./request.ts";

/* The to-be-signed fields of an X.509 certificate. */

export interface CertificateBody {
  readonly issuer: Asn1;
  readonly subject: Asn1;
  /** The DER-encoded public key. */
  readonly publicKey: Buffer;
  readonly validity: Validity;
  readonly extensions: readonly Asn1[];
}

/** Signs a certificate (PEM). */
export function issueX509Certificate(body: CertificateBody, signer: KeyObject, random: Random): string {
  const { hash, algorithm } = getSignatureAlgorithm(signer);
  // The serial number has 127 random bits, which makes it unique without a counter. The top bit is cleared to keep it
  // positive.
  const serial = Buffer.from(random.bytes(16));
  serial[0] = (serial[0] ?? 0) & 0x7f;
  const content = sequence(
    tagged(0, [integer(Buffer.of(2))]), // Version 3.
    integer(serial),
    algorithm,
    body.issuer,
    sequence(time(body.validity.notBefore), time(body.validity.notAfter)),
    body.subject,
    decode(body.publicKey),
    tagged(3, [sequence(...body.extensions)]),
  );
  const signature = sign(hash, encode(content), signer);
  return toPem("CERTIFICATE", encode(sequence(content, algorithm, bits(signature))));
}

export function extension(identifier: string, content: Asn1, critical: boolean): Asn1 {
  return sequence(oid(identifier), ...(critical ? [boolean(true)] : []), octets(encode(content)));
}

export function encodeName(parts: readonly (readonly [string, string])[], write = utf8): Asn1 {
  return sequence(...parts.map(([identifier, text]) => setOf(sequence(oid(identifier), write(text)))));
}

/**
 * Returns the certificate's subject exactly as it is encoded. If the certificate is a CA, the certificates that it
 * issues must use these exact bytes as their issuer name.
 */
export function getSubject(certificate: string): Asn1 {
  const [content] = readItems(decode(new X509Certificate(certificate).raw));
  const subject = readItems(content)[5];
  if (subject === undefined) throw new Error("the certificate has no subject");
  return subject;
}

/** Returns the certificate's raw extension with this OID. */
export function getExtension(certificate: string, identifier: string): Asn1 | undefined {
  const [content] = readItems(decode(new X509Certificate(certificate).raw));
  const all = readItems(content).slice(7).at(-1);
  const requested = encode(oid(identifier));
  const extensions = all === undefined ? [] : readItems(readItems(all)[0]);
  return extensions.find((extension) => {
    const [name] = readItems(extension);
    return name !== undefined && encode(name).equals(requested);
  });
}

/**
 * Builds the authority key identifier from the issuer's subject key identifier. Returns undefined if the issuer has no
 * such identifier. Clients reject a certificate if the two identifiers differ.
 */
export function getAuthorityKey(issuer: string): Asn1 | undefined {
  const keyIdExtension = getExtension(issuer, oids.subjectKeyIdentifier);
  if (keyIdExtension === undefined) return undefined;
  const id = readOctetString(decode(readOctetString(readItems(keyIdExtension).at(-1))));
  return extension(oids.authorityKeyIdentifier, sequence(tagged(0, id.toString("latin1"))), false);
}

/**
 * Returns the SHA-1 hash of the key's bits, as RFC 5280 suggests. The hash only identifies the key and has no security
 * function.
 */
export function getKeyId(publicKey: Buffer): Buffer {
  const key = readBitString(readItems(decode(publicKey))[1]);
  return createHash("sha1").update(key).digest();
}

/** Returns the signature algorithm for a key. TLS 1.3 pairs each curve with a single hash. */
function getSignatureAlgorithm(signer: KeyObject): { readonly hash: string; readonly algorithm: Asn1 } {
  if (signer.asymmetricKeyType === "rsa") {
    return { hash: "sha256", algorithm: sequence(oid(oids.sha256WithRsa), nullValue()) };
  }
  const curve = signer.asymmetricKeyDetails?.namedCurve ?? "";
  const [hash, identifier] = ecdsaAlgorithmsByCurve[curve] ?? [];
  if (hash === undefined || identifier === undefined) {
    throw new Error("a CA key must be RSA, or ECDSA with curve P-256, P-384 or P-521");
  }
  return { hash, algorithm: sequence(oid(identifier)) };
}

const ecdsaAlgorithmsByCurve: Readonly<Record<string, readonly [hash: string, identifier: string]>> = {
  prime256v1: ["sha256", oids.ecdsaWithSha256],
  secp384r1: ["sha384", oids.ecdsaWithSha384],
  secp521r1: ["sha512", oids.ecdsaWithSha512],
};

/** Encodes an IP address for a certificate, as 4 or 16 bytes. */
export function encodeIpAddress(address: string): Buffer {
  if (isIP(address) === 4) return Buffer.from(address.split(".").map(Number));
  if (isIP(address) !== 6 || address.includes("%")) throw new Error(`${address} is not an IP address`);
  // URL parsing normalizes the address, so that no part is in dotted decimal form.
  const halves = new URL(`http://[${address}]`).hostname.slice(1, -1).split("::");
  const [first = [], last = []] = halves.map((half) => (half === "" ? [] : half.split(":")));
  const zeros = Array.from({ length: 8 - first.length - last.length }, () => "0");
  return Buffer.from([...first, ...zeros, ...last].map((group) => group.padStart(4, "0")).join(""), "hex");
}
