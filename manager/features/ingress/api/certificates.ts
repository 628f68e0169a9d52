import { X509Certificate } from "node:crypto";
import type { View } from "../../../../model/cluster/view.ts";
import type { CertificateFailure } from "../../../../model/http/certificate.ts";
import { findLeafCertificate } from "../../../../model/http/certificate.ts";
import { getAllHosts, type HttpRoute } from "../../../../model/http/route.ts";
import type { Secret } from "../../../../model/service/secret.ts";
import { findRequiredCertificate } from "../acme/required-certificates.ts";

export interface Validity {
  readonly notBefore: number;
  readonly notAfter: number;
}

/** The state of a route's certificate. It never includes a private key. */
export interface CertificateState {
  readonly source: "acme" | "internal" | "secret";
  /** The certificate's host or wildcard, or the name of its secret. */
  readonly name: string;
  readonly validity: Validity | undefined;
  /** The certificate chain in PEM format, leaf first. */
  readonly chain?: string | undefined;
  readonly failure?: CertificateFailure | undefined;
}

/** Returns the certificates for the hosts of `route`. `routes` lists all routes of the same service. */
export function listRouteCertificates(
  view: View,
  routes: readonly HttpRoute[],
  route: HttpRoute,
): readonly CertificateState[] {
  if (route.tls.kind === "secret") {
    const name = route.tls.secretName;
    const secret = [...view.secrets()].find(({ spec }) => spec.Name === name);
    const { validity, chain } = (secret && readSecretCertificate(secret)) ?? {};
    return [{ source: "secret", name, validity, chain }];
  }
  const required = getAllHosts(route).flatMap((host) => findRequiredCertificate(view, routes, route, host) ?? []);
  return [...new Map(required.map((item) => [item.id, item])).values()].map(({ id, issuer, host }) => {
    const { issued, failure } = view.certificate(id) ?? {};
    const validity = issued && { notBefore: issued.notBefore, notAfter: issued.notAfter };
    return { source: issuer, name: host, validity, chain: issued?.chain, failure };
  });
}

/** Lists the certificates that a service's routes use, without duplicates. */
export function listServiceCertificates(view: View, routes: readonly HttpRoute[]): readonly CertificateState[] {
  const all = routes.flatMap((route) => listRouteCertificates(view, routes, route));
  return [...new Map(all.map((state) => [`${state.source}/${state.name}`, state])).values()];
}

type SecretCertificate = Pick<CertificateState, "validity" | "chain">;
const secretCertificates = new WeakMap<Secret, SecretCertificate | undefined>();

function readSecretCertificate(secret: Secret): SecretCertificate | undefined {
  if (!secretCertificates.has(secret)) secretCertificates.set(secret, parseSecretCertificate(secret));
  return secretCertificates.get(secret);
}

function parseSecretCertificate({ spec }: Secret): SecretCertificate | undefined {
  try {
    const chain = findLeafCertificate(spec.Data) ?? "";
    const { validFromDate, validToDate } = new X509Certificate(chain);
    return { validity: { notBefore: validFromDate.getTime(), notAfter: validToDate.getTime() }, chain };
  } catch {
    return undefined; // The secret contains no readable certificate. The caller reports that problem.
  }
}

/**
 * The name of each issuer, by its encoded form. Parsing a certificate is too slow for a list of thousands of hosts, but
 * those hosts have only a few issuers.
 */
const issuerNames = new Map<string, string | undefined>();
const maxCachedIssuerNames = 5_000;

/** Returns the organization and common name of the CA that signed the first certificate of the chain. */
export function getIssuerName(chain: string): string | undefined {
  try {
    const key = readEncodedIssuer(chain);
    if (issuerNames.size > maxCachedIssuerNames) issuerNames.clear();
    if (!issuerNames.has(key)) {
      const { O, CN } = new X509Certificate(chain).toLegacyObject().issuer;
      issuerNames.set(key, [...new Set([O, CN].flat())].filter(Boolean).join(" ") || undefined);
    }
    return issuerNames.get(key);
  } catch {
    return undefined; // The route is still listed, without an issuer.
  }
}

/** Returns the issuer field of the first certificate (RFC 5280, section 4.1). Throws if the certificate is truncated. */
function readEncodedIssuer(chain: string): string {
  const der = Buffer.from(/-----BEGIN CERTIFICATE-----([^-]*)/.exec(chain)?.[1] ?? "", "base64");
  const locate = (offset: number): { readonly start: number; readonly end: number } => {
    const length = der.readUInt8(offset + 1);
    const lengthBytes = length < 0x80 ? 0 : length - 0x80;
    const start = offset + 2 + lengthBytes;
    return { start, end: start + (lengthBytes === 0 ? length : der.readUIntBE(offset + 2, lengthBytes)) };
  };
  const firstField = locate(locate(0).start).start;
  const hasVersion = der.readUInt8(firstField) === 0xa0;
  const serialNumber = locate(hasVersion ? locate(firstField).end : firstField);
  const issuer = locate(locate(serialNumber.end).end);
  return der.toString("latin1", issuer.start, issuer.end);
}
