import { X509Certificate } from "node:crypto";
import {
  defaultAcmeDirectory,
  describeSetting,
  type IngressResponse,
  type IngressUpdate,
} from "../../../../model/http/ingress.ts";
import { parseIngressUpdate } from "../../../../model/parse/ingress-update.ts";
import { invalid, SkeinError } from "../../../../model/shared/error.ts";
import type { ReadBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../../../api/call.ts";
import { readJson } from "../../../api/http/body.ts";
import { findDnsProblems } from "../public-dns/problems.ts";
import { summarizeRecords } from "../public-dns/summary.ts";

/** Routes for the cluster-wide settings of the HTTPS ingress. */
export function ingressRoutes(): readonly ClusterRoute[] {
  return [
    readRoute("/skein/v1/ingress", "admin", inspectIngress),
    readRoute("/skein/v1/ingress/ca", "view", getInternalCa),
  ];
}

async function inspectIngress(rows: ReadBackend): Promise<ApiResponse> {
  const settings = rows.view().ingress()?.settings ?? {};
  const response: IngressResponse = {
    AcmeDirectory: settings.acmeDirectory ?? defaultAcmeDirectory,
    AcmeEmail: settings.acmeEmail ?? "",
    AcmeCa: settings.acmeCa ?? "",
    AcmeEabKeyId: settings.acmeEabKeyId ?? "",
    AcmeEabSecret: settings.acmeEabSecret ?? "",
    AcmeChallenge: settings.acmeChallenge ?? "http-01",
    DnsProvider: settings.dnsProvider ?? "",
    DnsSecret: settings.dnsSecret ?? "",
    DnsServer: settings.dnsServer ?? "",
    DnsTsigKey: settings.dnsTsigKey ?? "",
    DnsTsigAlgorithm: settings.dnsTsigAlgorithm ?? (settings.dnsProvider === "rfc2136" ? "hmac-sha256" : ""),
    DnsResolver: settings.dnsResolver ?? "",
    ProxyProtocol: settings.proxyProtocol ?? "off",
    TrustedProxies: settings.trustedProxies ?? [],
    ...(settings.dnsNames && {
      DnsNames: settings.dnsNames,
      DnsRecords: summarizeRecords(rows.view()),
      DnsProblems: findDnsProblems(rows.view()).map(({ title, cause }) => `${title}: ${cause}`),
    }),
  };
  return json(200, response);
}

export function readIngressUpdate(call: Call): IngressUpdate {
  const update = parseIngressUpdate(readJson(call));
  validateCertificates(update.values.acmeCa ?? "");
  return update;
}

function validateCertificates(bundle: string): void {
  for (const [index, pem] of (bundle.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g) ?? []).entries()) {
    try {
      new X509Certificate(pem);
    } catch {
      throw invalid(`${describeSetting("acmeCa")}: certificate ${index + 1} is not a valid X.509 certificate`);
    }
  }
}

async function getInternalCa(rows: ReadBackend): Promise<ApiResponse> {
  const certificate = rows.view().ingress()?.internalCa?.certificate;
  if (certificate !== undefined) return json(200, { Certificate: certificate });
  throw new SkeinError("NOT_FOUND", { kind: "internal CA", name: '(created by the first route with "tls: internal")' });
}
