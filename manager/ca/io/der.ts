import type forge from "node-forge";
// Imports only this node-forge module. The full package would load its ciphers and TLS implementation into every node's
// memory.
import asn1 from "node-forge/lib/asn1.js";

/*
 * Reads and writes DER with node-forge's asn1 module. Keys and signatures are handled by Node's own crypto: node-forge has no ECDSA, and
 * its signature checks have a history of forgeries.
 */

export type Asn1 = forge.asn1.Asn1;
const { Class, Type } = asn1;

/** The object identifiers in Skein's certificates. */
export const oids = {
  commonName: "2.5.4.3",
  organization: "2.5.4.10",
  organizationalUnit: "2.5.4.11",
  ecPublicKey: "1.2.840.10045.2.1",
  prime256v1: "1.2.840.10045.3.1.7",
  ecdsaWithSha256: "1.2.840.10045.4.3.2",
  ecdsaWithSha384: "1.2.840.10045.4.3.3",
  ecdsaWithSha512: "1.2.840.10045.4.3.4",
  sha256WithRsa: "1.2.840.113549.1.1.11",
  extensionRequest: "1.2.840.113549.1.9.14",
  subjectKeyIdentifier: "2.5.29.14",
  keyUsage: "2.5.29.15",
  subjectAltName: "2.5.29.17",
  basicConstraints: "2.5.29.19",
  authorityKeyIdentifier: "2.5.29.35",
  extendedKeyUsage: "2.5.29.37",
  serverAuth: "1.3.6.1.5.5.7.3.1",
  clientAuth: "1.3.6.1.5.5.7.3.2",
} as const;

export function sequence(...items: readonly Asn1[]): Asn1 {
  return asn1.create(Class.UNIVERSAL, Type.SEQUENCE, true, [...items]);
}

export function setOf(...items: readonly Asn1[]): Asn1 {
  return asn1.create(Class.UNIVERSAL, Type.SET, true, [...items]);
}

export function oid(identifier: string): Asn1 {
  return primitive(Type.OID, asn1.oidToDer(identifier).getBytes());
}

export function utf8(text: string): Asn1 {
  return primitive(Type.UTF8, Buffer.from(text, "utf8").toString("latin1"));
}

/** Encodes a PrintableString. Go uses this type for names whenever it can, and compares names byte for byte. */
export function printable(text: string): Asn1 {
  return primitive(Type.PRINTABLESTRING, text);
}

/** Encodes a non-negative integer from big-endian bytes. */
export function integer(bytes: Uint8Array): Asn1 {
  const start = bytes.findIndex((byte) => byte !== 0);
  const significantBytes = start === -1 ? new Uint8Array(1) : bytes.subarray(start);
  // Without a leading zero byte, a set top bit would make the number negative.
  const paddedBytes =
    (significantBytes[0] ?? 0) >= 0x80 ? Buffer.concat([Buffer.of(0), significantBytes]) : significantBytes;
  return primitive(Type.INTEGER, latin1(paddedBytes));
}

export function boolean(value: boolean): Asn1 {
  return primitive(Type.BOOLEAN, value ? "\xff" : "\x00");
}

export function nullValue(): Asn1 {
  return primitive(Type.NULL, "");
}

export function octets(bytes: Uint8Array): Asn1 {
  return primitive(Type.OCTETSTRING, latin1(bytes));
}

export function bits(bytes: Uint8Array, unused = 0): Asn1 {
  return primitive(Type.BITSTRING, String.fromCharCode(unused) + latin1(bytes));
}

/** Encodes a time as RFC 5280 requires: UTCTime until 2049, GeneralizedTime afterwards. */
export function time(instant: number): Asn1 {
  const text = new Date(instant).toISOString().replace(/[-:T]|\.\d{3}/g, "");
  return Number(text.slice(0, 4)) < 2050
    ? primitive(Type.UTCTIME, text.slice(2))
    : primitive(Type.GENERALIZEDTIME, text);
}

/**
 * Encodes an item with a context-specific tag. A list is wrapped in the tag (explicit tagging), and a string is used as
 * its raw content (implicit tagging).
 */
export function tagged(tag: number, content: readonly Asn1[] | string): Asn1 {
  // The cast is needed because node-forge's type lists only universal tags, but a context-specific tag can be any
  // number.
  const type = tag as forge.asn1.Type;
  const isConstructed = typeof content !== "string";
  return asn1.create(Class.CONTEXT_SPECIFIC, type, isConstructed, isConstructed ? [...content] : content);
}

export function encode(item: Asn1): Buffer {
  return Buffer.from(asn1.toDer(item).getBytes(), "latin1");
}

/**
 * Parses exactly one DER item. Throws if the encoding is not canonical. Encoding the result therefore always reproduces
 * the input bytes.
 */
export function decode(der: Buffer): Asn1 {
  // The cast is needed because the type definitions describe only an older form of this argument. `decodeBitStrings` is
  // disabled, because the parser would otherwise guess whether a bit string contains DER.
  const options = { strict: true, parseAllBytes: true, decodeBitStrings: false } as unknown as boolean;
  const item = asn1.fromDer(der.toString("latin1"), options);
  if (!encode(item).equals(der)) throw new Error("the encoding is not canonical");
  return item;
}

/** The items in a sequence, a set or a wrapper. */
export function readItems(item: Asn1 | undefined): readonly Asn1[] {
  if (item === undefined || typeof item.value === "string") throw new Error("expected an ASN.1 sequence or set");
  return item.value;
}

/** The bytes of a bit string whose length is a multiple of eight. */
export function readBitString(item: Asn1 | undefined): Buffer {
  if (item?.type !== Type.BITSTRING || typeof item.value !== "string") throw new Error("expected an ASN.1 bit string");
  return Buffer.from(item.value, "latin1").subarray(1);
}

/** The bytes of an octet string. */
export function readOctetString(item: Asn1 | undefined): Buffer {
  if (item?.type !== Type.OCTETSTRING || typeof item.value !== "string")
    throw new Error("expected an ASN.1 octet string");
  return Buffer.from(item.value, "latin1");
}

function primitive(type: forge.asn1.Type, value: string): Asn1 {
  return asn1.create(Class.UNIVERSAL, type, false, value);
}

function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("latin1");
}
