import type { X509Certificate } from "node:crypto";
import type { Instant } from "../base/clock.ts";
import { identityOf } from "../manager/ca/identity.ts";

const anyUse = "2.5.29.37.0";
const clientUse = "1.3.6.1.5.5.7.3.2";

/**
 * Returns the common name of a client certificate that one of these CAs has signed for client authentication.
 * Intermediate CAs must be listed in `authorities`. Node certificates are rejected, because every worker has one and
 * the swarm's root CA may be listed by mistake.
 */
export function certifiedName(
  leaf: X509Certificate,
  authorities: readonly X509Certificate[],
  now: Instant,
): string | undefined {
  const { subject } = leaf.toLegacyObject();
  const uses = leaf.keyUsage as readonly string[] | undefined; // Undefined if the certificate does not restrict its usage.
  const isForClients = uses === undefined || uses.includes(clientUse) || uses.includes(anyUse);
  if (!isForClients || !isValid(leaf, now) || identityOf(subject) !== undefined) return undefined;
  const isSigned = authorities.some(
    (one) => one.ca && isValid(one, now) && leaf.checkIssued(one) && leaf.verify(one.publicKey),
  );
  return isSigned ? ([subject.CN].flat()[0] ?? "") : undefined;
}

function isValid({ validFromDate, validToDate }: X509Certificate, now: Instant): boolean {
  return validFromDate.getTime() <= now && now <= validToDate.getTime();
}
