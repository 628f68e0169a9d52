import { createHash, X509Certificate } from "node:crypto";
import { SkeinError } from "../../../base/error.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import type { CertificateRecord } from "../../../model/node/node.ts";
import { type Identity, identityOf } from "../identity.ts";
import { signedAt, type Validity } from "../renewal.ts";

/** A certificate was signed by a root that is known, or by one that was given up for another before all nodes had moved to it. */
const chainLengthMax = 3;

/** A certificate that TLS does not accept: it has expired, or a former root has signed it. */
export interface ShownCertificate {
  readonly identity: Identity;
  /** See `keyDigest`. */
  readonly key: string;
  readonly validity: Validity;
  /** Whether a root has signed it that nodes do not trust any more. */
  readonly isFormer: boolean;
  /** Throws UNAUTHENTICATED unless this is the certificate that managers have issued last to the node, or the one before it. */
  requireLatest(record: CertificateRecord | undefined): void;
}

/**
 * Reads a certificate (PEM, with its chain) whose owner has signed a request with its key: `publicKey` is the request's. Throws
 * UNAUTHENTICATED unless a root of this swarm has signed it. Its dates do not matter.
 */
export function shownCertificate(
  pem: string,
  publicKey: Buffer,
  cluster: Pick<Cluster, "rootCa" | "nextRoot" | "formerRoots">,
): ShownCertificate {
  const chain = readChain(pem);
  const [leaf] = chain;
  const identity = leaf === undefined ? undefined : identityOf(leaf.toLegacyObject().subject);
  if (leaf === undefined || identity === undefined) throw refusal("it is not a node's");
  if (!spkiOf(leaf).equals(publicKey)) throw refusal("the request is signed with another key");
  const { rootCa, nextRoot, formerRoots = [] } = cluster;
  const current = [rootCa, ...(nextRoot === undefined ? [] : [nextRoot])].map(({ certificate }) => certificate);
  const isOf = (roots: readonly string[]): boolean => isIssuedBy(chain, roots);
  const former = formerRoots.map(({ certificate }) => certificate);
  if (!isOf([...current, ...former])) throw refusal("no root certificate of this swarm has signed it");
  const key = keyDigest(publicKey);
  return {
    identity,
    key,
    validity: { notBefore: leaf.validFromDate.getTime(), notAfter: leaf.validToDate.getTime() },
    isFormer: !isOf(current),
    requireLatest(record) {
      if (record === undefined || record.keys.includes(key)) return;
      // A leader of a former version issues certificates without noting them.
      const isNewer = signedAt(leaf.validFromDate.getTime()) > record.issuedAt;
      if (!isNewer || !isOf(current)) throw refusal("the node has had a newer one since");
    },
  };
}

/** Identifies a public key (DER). */
export function keyDigest(publicKey: Buffer): string {
  return createHash("sha256").update(publicKey).digest("base64url");
}

/** The digest of a certificate's (DER) key. */
export function keyDigestOf(certificate: Buffer): string {
  return keyDigest(spkiOf(new X509Certificate(certificate)));
}

function spkiOf(certificate: X509Certificate): Buffer {
  return certificate.publicKey.export({ type: "spki", format: "der" });
}

function readChain(pem: string): readonly X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  try {
    return blocks.slice(0, chainLengthMax).map((block) => new X509Certificate(block));
  } catch (error) {
    throw refusal("it cannot be read", error);
  }
}

/** Whether one of the roots (PEM) has signed the first certificate, or the one that signed it, and so on. */
function isIssuedBy(chain: readonly X509Certificate[], roots: readonly string[]): boolean {
  const trusted = roots.map((root) => new X509Certificate(root));
  for (const [position, one] of chain.entries()) {
    if (trusted.some((root) => isSigned(one, root))) return true;
    const next = chain[position + 1];
    if (next === undefined || !next.ca || !isSigned(one, next)) return false;
  }
  return false;
}

function isSigned(one: X509Certificate, by: X509Certificate): boolean {
  return one.checkIssued(by) && one.verify(by.publicKey);
}

function refusal(why: string, cause?: unknown): SkeinError {
  const reason = `this node's certificate is not accepted any more: ${why}. Leave the swarm and join again`;
  return new SkeinError("UNAUTHENTICATED", { reason }, cause);
}
