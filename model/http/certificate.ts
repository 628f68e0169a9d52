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
}

export interface IssuedCertificate {
  /** The chain in PEM format, leaf first. */
  readonly chain: string;
  /** The private key in PEM format. It is only sent to ingress nodes, and never returned by the API. */
  readonly key: string;
  /** Milliseconds since the Unix epoch. */
  readonly notBefore: number;
  readonly notAfter: number;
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
  readonly retryAt: number;
}

export function getCertificateId(issuer: CertificateIssuer, host: string): string {
  return `${issuer}/${host}`;
}
