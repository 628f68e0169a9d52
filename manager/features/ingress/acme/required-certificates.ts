import type { View } from "../../../../model/cluster/view.ts";
import { type CertificateIssuer, getCertificateId } from "../../../../model/http/certificate.ts";
import { getCoveringWildcard } from "../../../../model/http/claims.ts";
import { getAllHosts, type HttpRoute } from "../../../../model/http/route.ts";

export interface RequiredCertificate {
  readonly id: string;
  readonly issuer: CertificateIssuer;
  /** The certificate's name: a host of a route, or the wildcard that covers the host. */
  readonly host: string;
}

type CertificateView = Pick<View, "certificate" | "ingress">;

/** Returns the certificates that Skein issues and renews for the routes of one service. */
export function listRequiredCertificates(
  view: CertificateView,
  routes: readonly HttpRoute[],
): readonly RequiredCertificate[] {
  const all = routes.flatMap((route) =>
    getAllHosts(route).flatMap((host) => findRequiredCertificate(view, routes, route, host) ?? []),
  );
  return [...new Map(all.map((required) => [required.id, required])).values()];
}

/**
 * Returns the certificate to use for one host of a route, or undefined if Skein does not issue certificates for the
 * route. `routes` lists all routes of the service. If one of them has a wildcard that covers the host, the wildcard
 * certificate is preferred. The host's own certificate is used instead in two cases: the wildcard certificate cannot be
 * ordered, or only the host's certificate has been issued so far.
 */
export function findRequiredCertificate(
  view: CertificateView,
  routes: readonly HttpRoute[],
  { tls }: HttpRoute,
  host: string,
): RequiredCertificate | undefined {
  if (tls.kind !== "auto" && tls.kind !== "internal") return undefined;
  const issuer = tls.kind === "auto" ? "acme" : "internal";
  const hostCertificate = { id: getCertificateId(issuer, host), issuer, host } as const;
  const wildcards = getWildcards(routes);
  const name = wildcards.size === 0 ? undefined : getCoveringWildcard(host);
  if (name === undefined || !wildcards.has(`${tls.kind} ${name}`)) return hostCertificate;
  if (issuer === "acme" && view.ingress()?.settings.dnsProvider === undefined) return hostCertificate;
  const wildcard = { id: getCertificateId(issuer, name), issuer, host: name } as const;
  const isIssued = (id: string): boolean => view.certificate(id)?.issued !== undefined;
  return isIssued(wildcard.id) || !isIssued(hostCertificate.id) ? wildcard : hostCertificate;
}

const wildcardsByRoutes = new WeakMap<readonly HttpRoute[], ReadonlySet<string>>();

/** Returns "TLS-KIND WILDCARD" for each wildcard of the routes. The result is cached, because every host needs it. */
function getWildcards(routes: readonly HttpRoute[]): ReadonlySet<string> {
  const wildcards =
    wildcardsByRoutes.get(routes) ??
    new Set(
      routes.flatMap((route) =>
        getAllHosts(route).flatMap((host) => (host.startsWith("*.") ? [`${route.tls.kind} ${host}`] : [])),
      ),
    );
  wildcardsByRoutes.set(routes, wildcards);
  return wildcards;
}
