import type { Meta } from "../cluster/meta.ts";

export type CertificateIssuer = "acme" | "internal";

/**
 * The certificate of one host name or wildcard, and the state of its order. It outlives the routes that use it, so that
 * deploying a stack again orders nothing.
 */
export interface SiteCertificate {
  /** See `getCertificateId`. */
  readonly id: string;
  readonly meta: Meta;
  readonly host: string;
  readonly issuer: CertificateIssuer;
  /** Absent until the first order has succeeded. */
  readonly issued?: IssuedCertificate;
  /** Present if the most recent attempt failed. */
  readonly failure?: CertificateFailure;
  /** The order in progress. A new leader continues it. */
  readonly order?: PendingOrder;
  /** The last week's requests that count against the CA's rate limits. Each is committed before it is sent. */
  readonly attempts?: readonly Attempt[];
  readonly backoff?: OrderBackoff;
  /** The CA's renewal information (RFC 9773) for `issued`. */
  readonly renewal?: RenewalSchedule;
  /** A TXT record that may exist at the DNS provider, and must be removed after the validation. */
  readonly challengeRecord?: ChallengeRecord;
}

export interface PendingOrder {
  readonly directory: string;
  /** The private key of the future certificate, in PEM format. It is never returned by the API. */
  readonly key: string;
  /** Absent until the CA's response is committed. The CA may have created the order nevertheless. */
  readonly url?: string;
  /** The kinds of attempts that are already recorded for this order. */
  readonly recorded: readonly AttemptKind[];
}

/** "validation" is removed when it succeeds. "renewal" is the issuance of a name that the CA has issued before. */
export type AttemptKind = "order" | "validation" | "issuance" | "renewal";

export interface Attempt {
  readonly kind: AttemptKind;
  readonly directory: string;
  readonly at: number;
}

export interface OrderBackoff {
  /** The directory and the `Ingress.settingsChangedAt` that the failed attempt used. */
  readonly directory: string;
  readonly settingsChangedAt: number;
  readonly failedAt: number;
  readonly retryAt: number;
  /** The number of consecutive temporary errors, and of orders that the CA rejected. */
  readonly errors: number;
  readonly rejections: number;
  /** Set if the CA reported a rate limit. Changing the settings then does not shorten the backoff. */
  readonly isRateLimited?: boolean;
  /** Set while the HTTP probe fails. From `orderAt` on, the certificate is ordered regardless of the probe. */
  readonly probe?: { readonly failingSince: number; readonly orderAt: number };
}

export interface RenewalSchedule {
  readonly checkedAt: number;
  readonly checkAt: number;
  /** The suggested window, and the random time that was chosen in it. Absent if the CA has not suggested a window. */
  readonly window?: { readonly start: number; readonly end: number; readonly renewAt: number };
}

interface ChallengeRecord {
  readonly name: string;
  readonly value: string;
  readonly createdAt: number;
  /** Set after a removal has failed. */
  readonly retryAt?: number;
}

export interface IssuedCertificate {
  /** The chain in PEM format, leaf first. */
  readonly chain: string;
  /** The private key in PEM format. It is only sent to ingress nodes, and never returned by the API. */
  readonly key: string;
  /** Milliseconds since the Unix epoch. */
  readonly notBefore: number;
  readonly notAfter: number;
  /** The ACME directory that issued the certificate, and the leader's time of the download. */
  readonly directory?: string;
  readonly obtainedAt?: number;
}

export interface CertificateFailure {
  readonly code:
    | "no-record"
    | "wrong-a-record"
    | "stale-aaaa-record"
    | "port-closed"
    | "rate-limited"
    | "dns-provider"
    | "other";
  /** The cause and the fix, for the user. */
  readonly message: string;
  readonly at: number;
  /** Equal to `at` if no retry is scheduled, because the user must change something first. */
  readonly retryAt: number;
}

export function getCertificateId(issuer: CertificateIssuer, host: string): string {
  return `${issuer}/${host}`;
}
