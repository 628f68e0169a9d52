import { X509Certificate } from "node:crypto";
import type { View } from "../../../model/cluster/view.ts";
import type { CertificateFailure } from "../../../model/http/certificate.ts";
import { findLeafCertificate } from "../../../model/http/leaf-certificate.ts";
import { findRequiredCertificate } from "../../../model/http/required-certificates.ts";
import { getAllHosts, type HttpRoute } from "../../../model/http/route.ts";
import type { Secret } from "../../../model/service/secret.ts";

export interface Validity {
  readonly notBefore: number;
  readonly notAfter: number;
}

/** The state of a route's certificate, without any key. */
export interface CertificateState {
  readonly source: "acme" | "internal" | "secret";
  /** The certificate's host or wildcard, or the name of its secret. */
  readonly name: string;
  readonly validity: Validity | undefined;
  readonly failure?: CertificateFailure | undefined;
}

/** Returns the certificates that serve the hosts of `route`. `routes` are all routes of its service. */
export function listRouteCertificates(
  view: View,
  routes: readonly HttpRoute[],
  route: HttpRoute,
): readonly CertificateState[] {
  if (route.tls.kind === "secret") {
    const name = route.tls.secretName;
    const secret = [...view.secrets()].find(({ spec }) => spec.Name === name);
    return [{ source: "secret", name, validity: secret && getValidity(secret) }];
  }
  const required = getAllHosts(route).flatMap((host) => findRequiredCertificate(view, routes, route, host) ?? []);
  return [...new Map(required.map((item) => [item.id, item])).values()].map(({ id, issuer, host }) => {
    const { issued, failure } = view.certificate(id) ?? {};
    const validity = issued && { notBefore: issued.notBefore, notAfter: issued.notAfter };
    return { source: issuer, name: host, validity, failure };
  });
}

/** Returns each certificate of a service's routes once. */
export function listServiceCertificates(view: View, routes: readonly HttpRoute[]): readonly CertificateState[] {
  const all = routes.flatMap((route) => listRouteCertificates(view, routes, route));
  return [...new Map(all.map((state) => [`${state.source}/${state.name}`, state])).values()];
}

const validities = new WeakMap<Secret, Validity | undefined>();

function getValidity(secret: Secret): Validity | undefined {
  if (!validities.has(secret)) validities.set(secret, parseValidity(secret));
  return validities.get(secret);
}

function parseValidity({ spec }: Secret): Validity | undefined {
  try {
    const { validFromDate, validToDate } = new X509Certificate(findLeafCertificate(spec.Data) ?? "");
    return { notBefore: validFromDate.getTime(), notAfter: validToDate.getTime() };
  } catch {
    return undefined; // The caller reports a secret without a readable certificate.
  }
}
