// Compatibility: stored data up to 0.1.

import type { Instant } from "../../../base/clock.ts";
import type { CertificateRecord } from "../../../model/node/node.ts";
import { getSigningTime } from "../renewal.ts";

/**
 * Whether the certificate is newer than the node's stored record. A leader that runs an older version issues
 * certificates without recording them, so such a certificate is the node's latest.
 */
export function wasIssuedWithoutRecord(notBefore: Instant, record: CertificateRecord): boolean {
  return getSigningTime(notBefore) > record.issuedAt;
}
