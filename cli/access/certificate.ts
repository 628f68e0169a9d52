import { createHash, generateKeyPairSync, randomBytes, sign } from "node:crypto";

export interface ClientCertificate {
  /** The certificate in PEM format. */
  readonly certificate: string;
  /** The private key as unencrypted PEM, which is the only format that Docker clients can read. */
  readonly key: string;
  /** Hex SHA-256 of the public key (SPKI, DER). Managers identify the client by this digest. */
  readonly digest: string;
}

interface ValidityPeriod {
  readonly notBefore: number;
  /** Undefined if the certificate never expires. */
  readonly notAfter: number | undefined;
}

/**
 * Generates a key and a self-signed certificate. Managers trust the public key directly, so the certificate needs no CA
 * signature, and its validity dates are only informational.
 */
export function createClientCertificate(name: string, { notBefore, notAfter }: ValidityPeriod): ClientCertificate {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const spki = publicKey.export({ type: "spki", format: "der" });
  const subject = encodeDer(
    tag.sequence,
    encodeDer(tag.set, encodeDer(tag.sequence, commonName, encodeDer(tag.utf8, Buffer.from(name)))),
  );
  const algorithm = encodeDer(tag.sequence, ecdsaWithSha256);
  const content = encodeDer(
    tag.sequence,
    encodeDer(tag.explicit0, encodeDer(tag.integer, Buffer.of(2))), // X.509 version 3, which is encoded as 2.
    encodeDer(tag.integer, Buffer.of(1), randomBytes(15)),
    algorithm,
    subject,
    encodeDer(tag.sequence, encodeTime(notBefore), notAfter === undefined ? noExpirationDate : encodeTime(notAfter)),
    subject,
    spki,
    encodeDer(tag.explicit3, encodeDer(tag.sequence, encodeDer(tag.sequence, extendedKeyUsage, clientAuthUsage))),
  );
  const signature = sign("sha256", content, privateKey);
  const der = encodeDer(tag.sequence, content, algorithm, encodeDer(tag.bits, Buffer.of(0), signature));
  return {
    certificate: toPem(der),
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
    digest: createHash("sha256").update(spki).digest("hex"),
  };
}

const tag = {
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  oid: 0x06,
  utf8: 0x0c,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
  explicit0: 0xa0,
  explicit3: 0xa3,
} as const;

/** Encodes a DER value of less than 64 KiB. */
function encodeDer(type: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const encodedLength = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(type, ...encodedLength), content]);
}

const commonName = encodeDer(tag.oid, Buffer.from("550403", "hex")); // 2.5.4.3
const ecdsaWithSha256 = encodeDer(tag.oid, Buffer.from("2a8648ce3d040302", "hex")); // 1.2.840.10045.4.3.2
const extendedKeyUsage = encodeDer(tag.oid, Buffer.from("551d25", "hex")); // 2.5.29.37
const clientAuth = encodeDer(tag.oid, Buffer.from("2b06010505070302", "hex")); // 1.3.6.1.5.5.7.3.2
const clientAuthUsage = encodeDer(tag.octets, encodeDer(tag.sequence, clientAuth));
/** The RFC 5280 value for "no expiration date". */
const noExpirationDate = encodeDer(tag.generalizedTime, Buffer.from("99991231235959Z"));

/** RFC 5280 requires two-digit years (UTCTime) through 2049. */
function encodeTime(timeMs: number): Buffer {
  const text = new Date(timeMs).toISOString().replace(/[-:T]|\.\d{3}/g, "");
  const needsFourDigitYear = Number(text.slice(0, 4)) >= 2050;
  return encodeDer(
    needsFourDigitYear ? tag.generalizedTime : tag.utcTime,
    Buffer.from(needsFourDigitYear ? text : text.slice(2)),
  );
}

function toPem(der: Buffer): string {
  const lines = der.toString("base64").match(/.{1,64}/g) ?? [];
  return `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n`;
}
