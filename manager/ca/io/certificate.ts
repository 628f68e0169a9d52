import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import type { Instant, Random } from "../../../base/clock.ts";
import type { TlsDescription } from "../../../model/node/node.ts";
import { noticeCertificateOrganization } from "../../../model/shared/certificate-notice.ts";
import { commonServerName, getOrganizationalUnit, type WorkerIdentity } from "../identity.ts";
import { getRootValidity, type Validity } from "../renewal.ts";
import { type Asn1, bits, boolean, encode, octets, oid, oids, printable, sequence, tagged } from "./der.ts";
import { generateKey, getPublicKey } from "./key.ts";
import {
  encodeIpAddress,
  encodeName,
  extension,
  getAuthorityKey,
  getExtension,
  getKeyId,
  getSubject,
  issueX509Certificate,
} from "./x509.ts";

/** A root certificate with its private key, both PEM. */
export interface Root {
  readonly certificate: string;
  readonly key: string;
}

/** Creates a self-signed root certificate: ECDSA P-256, valid for 20 years. */
export function createRoot(now: Instant, random: Random, commonName = "swarm-ca"): Root {
  const key = generateKey();
  const signer = createPrivateKey(key);
  const publicKey = getPublicKey(signer);
  const name = encodeName([[oids.commonName, commonName]], printable);
  const body = { issuer: name, subject: name, publicKey, validity: getRootValidity(now) };
  return {
    certificate: issueX509Certificate({ ...body, extensions: buildRootExtensions(publicKey) }, signer, random),
    key,
  };
}

export function buildRootExtensions(publicKey: Buffer): readonly Asn1[] {
  return [
    extension(oids.keyUsage, bits(Buffer.of(0b0000_0110), 1), true), // Key usage: certificate signing and CRL signing.
    extension(oids.basicConstraints, sequence(boolean(true)), true),
    extension(oids.subjectKeyIdentifier, octets(getKeyId(publicKey)), false),
  ];
}

/** The content of a node's certificate: identity, public key and validity. */
export type NodeSubject = WorkerIdentity & {
  /** The DER-encoded public key. */ readonly publicKey: Buffer;
  readonly validity: Validity;
};

/** The content of a server certificate that is presented to API clients rather than to nodes. */
export interface ServerSubject {
  /** At least one DNS name or IP address is required. */
  readonly names: readonly string[];
  readonly addresses: readonly string[];
  /** The DER-encoded public key. */
  readonly publicKey: Buffer;
  readonly validity: Validity;
}

/** Signs certificates with a root CA. The parts common to all certificates are computed once. */
export class Issuer {
  readonly root: Root;
  readonly #key: KeyObject;
  readonly #name: Asn1;
  readonly #authorityKeyExtensions: readonly Asn1[];

  constructor(root: Root) {
    this.root = root;
    this.#key = createPrivateKey(root.key);
    this.#name = getSubject(root.certificate);
    this.#authorityKeyExtensions = [getAuthorityKey(root.certificate) ?? []].flat();
  }

  /**
   * Signs a node certificate (PEM). The subject contains the node's ID, role and cluster. The certificate also contains
   * the DNS names that peers verify.
   */
  sign({ role, nodeId, clusterId, publicKey, validity }: NodeSubject, random: Random): string {
    const unit = getOrganizationalUnit(role);
    const subject = encodeName([
      [oids.organization, clusterId],
      [oids.organizationalUnit, unit],
      [oids.commonName, nodeId],
    ]);
    const names = { names: [commonServerName, nodeId, unit], addresses: [] };
    return this.#issue({ subject, publicKey, validity }, [nodeKeyUsage, buildAlternativeNames(names)], random);
  }

  /** Signs a server certificate (PEM) for these names and addresses. It is not valid as a node certificate. */
  signServer({ publicKey, validity, ...names }: ServerSubject, random: Random, commonName = serverCommonName): string {
    const subject = encodeName([[oids.commonName, commonName]]);
    return this.#issue({ subject, publicKey, validity }, [serverKeyUsage, buildAlternativeNames(names)], random);
  }

  /** Cross-signs another root certificate (PEM), so that clients that trust this root also trust the other root. */
  signRoot(certificate: string, random: Random): string {
    const [parsed, own] = [certificate, this.root.certificate].map((pem) => new X509Certificate(pem));
    if (parsed === undefined || own === undefined) throw new Error("expected two certificates");
    const validity = {
      notBefore: parsed.validFromDate.getTime(),
      notAfter: Math.min(parsed.validToDate.getTime(), own.validToDate.getTime()),
    };
    const publicKey = parsed.publicKey.export({ type: "spki", format: "der" });
    const copiedExtensionIds = [oids.keyUsage, oids.basicConstraints, oids.subjectKeyIdentifier];
    const extensions = copiedExtensionIds.flatMap((identifier) => getExtension(certificate, identifier) ?? []);
    const body = { issuer: this.#name, subject: getSubject(certificate), publicKey, validity };
    return issueX509Certificate(
      { ...body, extensions: [...extensions, ...this.#authorityKeyExtensions] },
      this.#key,
      random,
    );
  }

  #issue(
    subject: { readonly subject: Asn1; readonly publicKey: Buffer; readonly validity: Validity },
    extensions: readonly Asn1[],
    random: Random,
  ): string {
    const body = {
      ...subject,
      issuer: this.#name,
      extensions: [...leafExtensions, ...this.#authorityKeyExtensions, ...extensions],
    };
    return issueX509Certificate(body, this.#key, random);
  }
}

/** The common name of API server certificates. Clients verify only the subject alternative names. */
export const serverCommonName = "skein-api";

const leafExtensions = [
  extension(oids.keyUsage, bits(Buffer.of(0b1000_0000), 7), true), // Key usage: digital signature, which is all that TLS 1.3 needs.
  extension(oids.basicConstraints, sequence(), true),
];
const nodeKeyUsage = extension(oids.extendedKeyUsage, sequence(oid(oids.serverAuth), oid(oids.clientAuth)), false);
const serverKeyUsage = extension(oids.extendedKeyUsage, sequence(oid(oids.serverAuth)), false);

function buildAlternativeNames({ names, addresses }: Pick<ServerSubject, "names" | "addresses">): Asn1 {
  const items = [
    ...names.map((name) => tagged(2, name)),
    ...addresses.map((address) => tagged(7, encodeIpAddress(address).toString("latin1"))),
  ];
  return extension(oids.subjectAltName, sequence(...items), false);
}

/**
 * Creates a deliberately untrusted server certificate (PEM, with its issuer) in order to show a message to the client.
 * The issuer's name contains the message. Verification fails because the issuer is not a CA, and Go TLS clients such as
 * the docker CLI then quote the issuer's name in their error.
 */
export function createNoticeCertificate(
  message: string,
  { validity, ...names }: Omit<ServerSubject, "publicKey">,
  random: Random,
): { readonly cert: string; readonly key: string } {
  const [key, signer] = [generateKey(), createPrivateKey(generateKey())];
  const issuer = encodeName([
    [oids.organization, noticeCertificateOrganization],
    [oids.commonName, message],
  ]);
  const subject = encodeName([[oids.commonName, serverCommonName]]);
  const extensions = [...leafExtensions, serverKeyUsage, buildAlternativeNames(names)];
  const chain = [
    { issuer, subject, publicKey: getPublicKey(key), validity, extensions },
    { issuer, subject: issuer, publicKey: getPublicKey(signer), validity, extensions: leafExtensions },
  ];
  return { cert: chain.map((body) => issueX509Certificate(body, signer, random).trimEnd()).join("\n"), key };
}

/** Signs a single certificate. */
export function signNode(root: Root, node: NodeSubject, random: Random): string {
  return new Issuer(root).sign(node, random);
}

/**
 * Returns the TLS info that Docker clients show for a node. `roots` are the root certificates (PEM) that the node
 * trusts. The first root is the issuer of the node's certificate.
 */
export function describeTls(roots: string): TlsDescription {
  const publicKey = new X509Certificate(roots).publicKey.export({ type: "spki", format: "der" });
  const issuerSubject = encode(getSubject(roots)).toString("base64");
  return { trustRoot: roots, issuerSubject, issuerPublicKey: publicKey.toString("base64") };
}
