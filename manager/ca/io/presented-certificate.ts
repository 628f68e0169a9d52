import { createHash, X509Certificate } from "node:crypto";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import type { CertificateRecord } from "../../../model/node/node.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { type Identity, parseIdentity } from "../identity.ts";
import { getSigningTime, type Validity } from "../renewal.ts";

/**
 * The maximum length of a certificate chain. The limit is high enough for a certificate signed by a known root CA, and
 * for a certificate signed by the new root CA of a CA rotation that was abandoned.
 */
const maxChainLength = 3;

/** A certificate that TLS rejects because it has expired or was signed by a previous root CA. */
export interface PresentedCertificate {
  readonly identity: Identity;
  /** The digest of the certificate's public key (see `hashPublicKey`). */
  readonly key: string;
  readonly validity: Validity;
  /** Whether the certificate was signed by a root CA that nodes no longer trust. */
  readonly isFormer: boolean;
  /** Throws UNAUTHENTICATED unless this is one of the two certificates most recently issued to the node. */
  requireLatest(record: CertificateRecord | undefined): void;
}

/**
 * Verifies the certificate (PEM, with its chain) that a node presents together with a signing request. The certificate
 * must contain `publicKey`, which is the key from that request. Throws UNAUTHENTICATED unless one of this swarm's root
 * CAs signed the certificate. Validity dates are ignored.
 */
export function verifyPresentedCertificate(
  pem: string,
  publicKey: Buffer,
  cluster: Pick<Cluster, "rootCa" | "nextRoot" | "formerRoots">,
): PresentedCertificate {
  const chain = readChain(pem);
  const [leaf] = chain;
  const identity = leaf === undefined ? undefined : parseIdentity(leaf.toLegacyObject().subject);
  if (leaf === undefined || identity === undefined) throw createRejectedError("it is not a node certificate");
  if (!getSpki(leaf).equals(publicKey)) throw createRejectedError("the request is signed with another key");
  const { rootCa, nextRoot, formerRoots = [] } = cluster;
  const current = [rootCa, ...(nextRoot === undefined ? [] : [nextRoot])].map(({ certificate }) => certificate);
  const isIssuedByAnyRoot = (roots: readonly string[]): boolean => isIssuedBy(chain, roots);
  const previousRoots = formerRoots.map(({ certificate }) => certificate);
  if (!isIssuedByAnyRoot([...current, ...previousRoots]))
    throw createRejectedError("it is not signed by any root CA of this swarm");
  const key = hashPublicKey(publicKey);
  return {
    identity,
    key,
    validity: { notBefore: leaf.validFromDate.getTime(), notAfter: leaf.validToDate.getTime() },
    isFormer: !isIssuedByAnyRoot(current),
    requireLatest(record) {
      if (record === undefined || record.keys.includes(key)) return;
      // The record can be older than the certificate, for example in a state that was restored from a backup.
      const isNewerThanRecord = getSigningTime(leaf.validFromDate.getTime()) > record.issuedAt;
      if (!isNewerThanRecord || !isIssuedByAnyRoot(current))
        throw createRejectedError("a newer certificate has been issued to this node");
    },
  };
}

/** Returns the SHA-256 digest of a public key (DER). */
export function hashPublicKey(publicKey: Buffer): string {
  return createHash("sha256").update(publicKey).digest("base64url");
}

/** Returns the digest of a DER certificate's public key. */
export function hashCertificateKey(certificate: Buffer): string {
  return hashPublicKey(getSpki(new X509Certificate(certificate)));
}

function getSpki(certificate: X509Certificate): Buffer {
  return certificate.publicKey.export({ type: "spki", format: "der" });
}

function readChain(pem: string): readonly X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  try {
    return blocks.slice(0, maxChainLength).map((block) => new X509Certificate(block));
  } catch (error) {
    throw createRejectedError("it cannot be read", error);
  }
}

/** Whether the chain leads from its first certificate to one of the roots (PEM). */
function isIssuedBy(chain: readonly X509Certificate[], roots: readonly string[]): boolean {
  const trustedRoots = roots.map((root) => new X509Certificate(root));
  for (const [position, entry] of chain.entries()) {
    if (trustedRoots.some((root) => isSignedBy(entry, root))) return true;
    const next = chain[position + 1];
    if (next === undefined || !next.ca || !isSignedBy(entry, next)) return false;
  }
  return false;
}

function isSignedBy(candidate: X509Certificate, by: X509Certificate): boolean {
  return candidate.checkIssued(by) && candidate.verify(by.publicKey);
}

function createRejectedError(problem: string, cause?: unknown): SkeinError {
  const reason = `this node's certificate is no longer accepted: ${problem}. Leave the swarm and join again`;
  return new SkeinError("UNAUTHENTICATED", { reason }, cause);
}
