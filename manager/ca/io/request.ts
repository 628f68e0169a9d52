import { createPrivateKey, sign, verify } from "node:crypto";
import { SkeinError } from "../../../model/shared/error.ts";
import { limits } from "../../../model/shared/limit.ts";
import {
  type Asn1,
  bits,
  boolean,
  decode,
  encode,
  integer,
  octets,
  oid,
  oids,
  readBitString,
  readItems,
  sequence,
  setOf,
  tagged,
  utf8,
} from "./der.ts";
import { getPublicKey } from "./key.ts";

/** Creates a certificate signing request (PKCS #10, PEM). Its signature proves that the sender has the private key. */
export function createRequest(keyPem: string): string {
  // This subject is only a placeholder, because the certificate authority chooses the real subject.
  const subject = sequence(setOf(sequence(oid(oids.commonName), utf8("skein"))));
  return toPem("CERTIFICATE REQUEST", signRequest(keyPem, subject, []));
}

/**
 * Creates a signing request (DER) for one DNS name. The subject is left empty, because a common name is limited to 64
 * characters and the DNS name may be longer.
 */
export function createHostRequest(keyPem: string, host: string): Buffer {
  const names = sequence(oid(oids.subjectAltName), boolean(true), octets(encode(sequence(tagged(2, host)))));
  return signRequest(keyPem, sequence(), [sequence(oid(oids.extensionRequest), setOf(sequence(names)))]);
}

function signRequest(keyPem: string, subject: Asn1, attributes: readonly Asn1[]): Buffer {
  const key = createPrivateKey(keyPem);
  const info = sequence(integer(Buffer.of(0)), subject, decode(getPublicKey(key)), tagged(0, attributes));
  const signature = sign("sha256", encode(info), key);
  return encode(sequence(info, sequence(oid(oids.ecdsaWithSha256)), bits(signature)));
}

/**
 * Returns the public key (DER) of a certificate signing request (PEM). Throws SkeinError INVALID unless the key is a
 * P-256 key and the request is signed with it.
 */
export function readRequestKey(requestPem: string): Buffer {
  try {
    const request = decode(fromPem("CERTIFICATE REQUEST", requestPem));
    const [info, , signature] = readItems(request);
    const publicKeyInfo = readItems(info)[2];
    if (info === undefined || publicKeyInfo === undefined) throw new Error("it is incomplete");
    const [algorithm] = readItems(publicKeyInfo);
    if (algorithm === undefined || !encode(algorithm).equals(p256Algorithm))
      throw new Error("its key is not ECDSA P-256");
    const key = encode(publicKeyInfo);
    const isSigned = verify("sha256", encode(info), { key, type: "spki", format: "der" }, readBitString(signature));
    if (!isSigned) throw new Error("its signature is invalid");
    return key;
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error);
    throw new SkeinError("INVALID", { reason: `invalid certificate request: ${cause}` }, error);
  }
}

const p256Algorithm = encode(sequence(oid(oids.ecPublicKey), oid(oids.prime256v1)));

/** Converts DER to PEM with 64 characters in each line. */
export function toPem(label: string, der: Buffer): string {
  const lines = der.toString("base64").match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join("\n")}\n-----END ${label}-----\n`;
}

/** Throws unless the text is exactly one PEM block with that label. */
function fromPem(label: string, pem: string): Buffer {
  const { certificateRequestLengthMax: max } = limits;
  if (pem.length > max) throw new Error(`it has ${pem.length} characters; at most ${max} are allowed`);
  const [begin, end] = [`-----BEGIN ${label}-----`, `-----END ${label}-----`];
  const block = pem.trim();
  const body = block.slice(begin.length, -end.length);
  const isPem = block.startsWith(begin) && block.endsWith(end) && /^[A-Za-z0-9+/=\s]+$/.test(body);
  if (!isPem) throw new Error("it is not PEM");
  return Buffer.from(body, "base64");
}
