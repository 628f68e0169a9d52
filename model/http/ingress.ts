import type { Meta } from "../cluster/meta.ts";

/** The ID of the only row in the `ingress` table. The row is absent until it is first needed. */
export const ingressId = "ingress";

/** The cluster-wide settings and keys of the HTTPS ingress. */
export interface Ingress {
  readonly id: typeof ingressId;
  readonly meta: Meta;
  readonly settings: IngressSettings;
  /** Created before the first order. One key is used for every ACME directory. */
  readonly acmeAccount?: AcmeAccount;
  /** Issues the certificates of routes with `tls: internal`. It is separate from the CA of the nodes. */
  readonly internalCa?: { readonly certificate: string; readonly key: string };
}

export interface IngressSettings {
  /** CIDR blocks of proxies whose X-Forwarded-* headers are accepted. */
  readonly trustedProxies?: readonly string[];
}

export interface AcmeAccount {
  /** The private key in PEM format. */
  readonly key: string;
  /** The JWK thumbprint (RFC 7638). It is public, and is all that a node needs to respond to HTTP-01 challenges. */
  readonly thumbprint: string;
}
