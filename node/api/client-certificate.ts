import type { X509Certificate } from "node:crypto";
import type { Instant } from "../../base/clock.ts";
import { parseIdentity } from "../../manager/ca/identity.ts";

const anyUsageOid = "2.5.29.37.0";
const clientAuthOid = "1.3.6.1.5.5.7.3.2";

/**
 * Returns the common name of the client certificate if a CA in `authorities` signed the certificate for client
 * authentication. `authorities` must also include any intermediate CAs. Node certificates are always rejected, so that
 * workers do not gain access if the swarm's root CA is listed by mistake.
 */
export function verifyClientCertificate(
  leaf: X509Certificate,
  authorities: readonly X509Certificate[],
  now: Instant,
): string | undefined {
  const { subject } = leaf.toLegacyObject();
  // Undefined if the certificate does not restrict its usage.
  const usages = leaf.keyUsage as readonly string[] | undefined;
  const allowsClientAuth = usages === undefined || usages.includes(clientAuthOid) || usages.includes(anyUsageOid);
  if (!allowsClientAuth || !isValid(leaf, now) || parseIdentity(subject) !== undefined) return undefined;
  const isSignedByTrustedCa = authorities.some(
    (authority) =>
      authority.ca && isValid(authority, now) && leaf.checkIssued(authority) && leaf.verify(authority.publicKey),
  );
  return isSignedByTrustedCa ? ([subject.CN].flat()[0] ?? "") : undefined;
}

function isValid({ validFromDate, validToDate }: X509Certificate, now: Instant): boolean {
  return validFromDate.getTime() <= now && now <= validToDate.getTime();
}
