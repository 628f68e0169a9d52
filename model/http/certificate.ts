import type { Meta } from "../cluster/meta.ts";

export type CertificateIssuer = "acme" | "internal";

/**
 * The certificate for one hostname or wildcard, and the state of its ACME order. The record is kept after the routes
 * for that name are removed, so that redeploying a stack does not order a new certificate.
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
  /** The ACME order that is in progress. After a leader change, the new leader continues this order. */
  readonly order?: PendingOrder;
  /**
   * The requests in the past week that count towards the CA's rate limits. Each request is recorded in the cluster
   * state before it is sent.
   */
  readonly attempts?: readonly CertificateAttempt[];
  readonly backoff?: OrderBackoff;
  /** The CA's renewal information (RFC 9773) for `issued`. */
  readonly renewal?: RenewalSchedule;
  /**
   * A TXT record that may have been created at the DNS provider. The record must be removed after the domain is
   * validated.
   */
  readonly challengeRecord?: ChallengeRecord;
}

export interface PendingOrder {
  readonly directory: string;
  /** The private key of the future certificate, in PEM format. It is never returned by the API. */
  readonly key: string;
  /**
   * The URL of the ACME order. It is set once the CA's response has been stored. The order may already exist at the CA
   * before then.
   */
  readonly url?: string;
  /** The kinds of attempts that are already recorded for this order. */
  readonly recorded: readonly AttemptKind[];
}

/**
 * The kinds of rate-limited requests. A "validation" attempt is removed from the list when it succeeds. A "renewal" is
 * a request for a hostname for which this CA has already issued a certificate.
 */
export type AttemptKind = "order" | "validation" | "issuance" | "renewal";

export interface CertificateAttempt {
  readonly kind: AttemptKind;
  readonly directory: string;
  readonly at: number;
  /** The stack whose share of the rate limits the request used. See `getQuotaOwner`. */
  readonly owner: string;
}

export interface OrderBackoff {
  /** The ACME directory URL and the value of `Ingress.settingsChangedAt` at the time of the failed attempt. */
  readonly directory: string;
  readonly settingsChangedAt: number;
  readonly failedAt: number;
  readonly retryAt: number;
  /** `errors` counts consecutive temporary errors, and `rejections` counts the orders that the CA rejected. */
  readonly errors: number;
  readonly rejections: number;
  /** Set if the CA reported a rate limit. In that case, changing the ingress settings does not shorten the backoff. */
  readonly isRateLimited?: boolean;
  /**
   * Set while the HTTP reachability probe is failing. After `orderAt`, the certificate is ordered even if the probe
   * still fails.
   */
  readonly probe?: { readonly failingSince: number; readonly orderAt: number };
}

export interface RenewalSchedule {
  readonly checkedAt: number;
  readonly checkAt: number;
  /**
   * The renewal window that the CA suggested, and a random renewal time within that window. Absent if the CA has not
   * suggested a window.
   */
  readonly window?: { readonly start: number; readonly end: number; readonly renewAt: number };
}

interface ChallengeRecord {
  readonly name: string;
  readonly value: string;
  readonly createdAt: number;
  /** The time of the next attempt to remove the TXT record. Set after a removal has failed. */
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
  /**
   * The ACME directory that issued the certificate. `obtainedAt` is the time when the leader downloaded the
   * certificate.
   */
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
  /** A user-facing message that describes the cause and how to fix it. */
  readonly message: string;
  readonly at: number;
  /**
   * The time of the next retry. If the user has to fix the cause first, no retry is scheduled and this value equals
   * `at`.
   */
  readonly retryAt: number;
}

export function getCertificateId(issuer: CertificateIssuer, host: string): string {
  return `${issuer}/${host}`;
}

/** Returns the first certificate in a secret's base64 data, in PEM format. */
export function findLeafCertificate(data: string | undefined): string | undefined {
  return /-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/.exec(atob(data ?? ""))?.[0];
}
