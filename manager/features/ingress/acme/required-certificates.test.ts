import { expect, test } from "vitest";
import type { SiteCertificate } from "../../../../model/http/certificate.ts";
import type { Ingress } from "../../../../model/http/ingress.ts";
import { parseRoutes } from "../../../../model/http/route.ts";
import { listRequiredCertificates } from "./required-certificates.ts";

const [wildcard, covered, deeper] = ["*.shop.test", "www.shop.test", "a.b.shop.test"];

test.each([
  ["a DNS provider is configured", "cloudflare", [], [wildcard, deeper]],
  ["the wildcard cannot be ordered", undefined, [], [wildcard, covered, deeper]],
  ["only the host's own certificate is issued", "cloudflare", [covered], [wildcard, covered, deeper]],
  ["both certificates are issued", "cloudflare", [covered, wildcard], [wildcard, deeper]],
])(
  "chooses between a wildcard certificate and per-host certificates when %s",
  (_title, dnsProvider, issued: string[], hosts) => {
    const view = {
      ingress: () => ({ settings: { dnsProvider } }) as Ingress,
      certificate: (id: string) =>
        issued.includes(id.replace("acme/", "")) ? ({ issued: {} } as SiteCertificate) : undefined,
    };
    const routes = parseRoutes({ "skein.http.host": [wildcard, covered, deeper].join(), "skein.http.port": "80" });
    expect(listRequiredCertificates(view, routes).map(({ host }) => host)).toEqual(hosts);
  },
);

test("reads each route's hosts a constant number of times, however many hosts there are", () => {
  let reads = 0;
  const hosts = ["*.shop.test", ...Array.from({ length: 99 }, (_, index) => `h${index}.other.test`)];
  const [route] = parseRoutes({ "skein.http.host": hosts.join(), "skein.http.port": "80" });
  const counted = {
    ...route,
    get hosts() {
      reads += 1;
      return hosts;
    },
  };
  const view = { ingress: () => undefined, certificate: () => undefined };
  expect(listRequiredCertificates(view, [counted])).toHaveLength(100);
  expect(reads).toBeLessThan(5);
});
