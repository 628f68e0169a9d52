import type { Meta } from "../cluster/meta.ts";
import type { AddressStatus, DnsRecordSummary, ManagedName } from "./public-dns.ts";

/** The ID of the only object in the `ingress` table. The object is created when it is first needed. */
export const ingressId = "ingress";

/** The cluster-wide settings and keys of the HTTPS ingress. */
export interface Ingress {
  readonly id: typeof ingressId;
  readonly meta: Meta;
  readonly settings: IngressSettings;
  /**
   * The time of the last change to the settings. A change shortens the backoff of failed certificate orders, because it
   * may have fixed the cause of the failure.
   */
  readonly settingsChangedAt?: number;
  /**
   * The ACME account, which is created before the first certificate order. The same account key is used for every ACME
   * directory.
   */
  readonly acmeAccount?: AcmeAccount;
  /**
   * The CA that issues certificates for routes with `tls: internal`. It is separate from the CA that issues node
   * certificates.
   */
  readonly internalCa?: { readonly certificate: string; readonly key: string };
  /** The leader maintains these two fields while `settings.dnsNames` is set. */
  readonly publicAddresses?: readonly AddressStatus[];
  readonly managedNames?: readonly ManagedName[];
}

export interface IngressSettings {
  /** The CIDR blocks of trusted proxies. X-Forwarded-* headers are accepted only from these addresses. */
  readonly trustedProxies?: readonly string[];
  /** Whether connections from trusted proxies start with a PROXY protocol header. Defaults to "off". */
  readonly proxyProtocol?: "on" | "off";
  /** The URL of the ACME directory. Defaults to `defaultAcmeDirectory`. */
  readonly acmeDirectory?: string;
  readonly acmeEmail?: string;
  /**
   * CA certificates (PEM) to trust when connecting to the ACME directory, in addition to the host's CA certificates.
   */
  readonly acmeCa?: string;
  /** External account binding: the key ID, and the name of a secret with the base64url-encoded HMAC key. */
  readonly acmeEabKeyId?: string;
  readonly acmeEabSecret?: string;
  /** The challenge type for hosts other than wildcards. Defaults to "http-01". */
  readonly acmeChallenge?: ChallengeType;
  readonly dnsProvider?: DnsProviderName;
  /** The name of a secret with the base64-encoded TSIG key, or with the Cloudflare API token. */
  readonly dnsSecret?: string;
  /** RFC 2136: the primary nameserver as HOST or HOST:PORT, and the name and algorithm of the TSIG key. */
  readonly dnsServer?: string;
  readonly dnsTsigKey?: string;
  readonly dnsTsigAlgorithm?: TsigAlgorithm;
  /**
   * The DNS resolver (IP or IP:PORT) used to check the records of route hosts. Defaults to the leader's
   * resolvers.
   */
  readonly dnsResolver?: string;
  /** The names whose A and AAAA records point at the healthy ingress nodes. */
  readonly dnsNames?: readonly string[];
}

export const defaultAcmeDirectory = "https://acme-v02.api.letsencrypt.org/directory";
export const stagingAcmeDirectory = "https://acme-staging-v02.api.letsencrypt.org/directory";

export const challengeTypes = ["http-01", "dns-01"] as const;
export type ChallengeType = (typeof challengeTypes)[number];
export const dnsProviderNames = ["rfc2136", "cloudflare"] as const;
type DnsProviderName = (typeof dnsProviderNames)[number];
export const tsigAlgorithms = ["hmac-sha256", "hmac-sha384", "hmac-sha512"] as const;
export type TsigAlgorithm = (typeof tsigAlgorithms)[number];

export type ScalarSetting = Exclude<keyof IngressSettings, "trustedProxies" | "dnsNames">;

/** A validated change to the settings. Omitted settings are unchanged. */
export interface IngressUpdate {
  /** An empty string resets the setting to its default. */
  readonly values: Readonly<Partial<Record<ScalarSetting, string>>>;
  readonly addedProxies: readonly string[];
  readonly removedProxies: readonly string[];
  readonly addedNames?: readonly string[];
  readonly removedNames?: readonly string[];
}

/** The response of GET /skein/v1/ingress. A setting without a value is an empty string. */
export type IngressResponse = Readonly<Record<Capitalize<ScalarSetting>, string>> & {
  readonly TrustedProxies: readonly string[];
  /** These fields are present only while Skein maintains at least one DNS name. */
  readonly DnsNames?: readonly string[];
  readonly DnsRecords?: readonly DnsRecordSummary[];
  readonly DnsProblems?: readonly string[];
};

/** The body of POST /skein/v1/ingress. */
export type IngressUpdateRequest = { readonly [Name in Capitalize<ScalarSetting>]?: string | undefined } & {
  readonly TrustedProxiesAdd?: readonly string[];
  readonly TrustedProxiesRemove?: readonly string[];
  readonly DnsNamesAdd?: readonly string[] | undefined;
  readonly DnsNamesRemove?: readonly string[] | undefined;
};

/** Returns the names of the secrets that the settings refer to. */
export function getIngressSecretNames({
  acmeEabSecret,
  dnsSecret,
}: Pick<IngressSettings, "acmeEabSecret" | "dnsSecret">): readonly string[] {
  return [acmeEabSecret, dnsSecret].filter((name) => name !== undefined);
}

export interface AcmeAccount {
  /** The private key in PEM format. */
  readonly key: string;
  /**
   * The JWK thumbprint (RFC 7638) of the account key. The thumbprint is not secret. A node needs only the thumbprint to
   * respond to HTTP-01 challenges.
   */
  readonly thumbprint: string;
}

/** Returns a setting's API field name and CLI flag for use in messages, such as "AcmeEmail (--acme-email)". */
export function describeSetting(name: ScalarSetting): string {
  return `${capitalize(name)} (--${getFlagName(name)})`;
}

export function getFlagName(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

export function capitalize(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1);
}
