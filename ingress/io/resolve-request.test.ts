import { expect, test } from "vitest";
import { type ProxyRequest, resolveRequest } from "../resolve-request.ts";
import { createCertificate, createProxy, createRoute, startTask } from "./test/harness.ts";

const hosts = [
  ...["shop.test", "www.shop.test", "eu.shop.test", "api.shop.test", "a.b.shop.test"],
  ...["plain.test", "www.plain.test", "pending.test", "other.test", "test"],
];
const paths = [
  ...["/", "/api", "/API/", "/apiary", "/api/v1", "/api/v1/x", "/api/v10", "/closed/x", "/stopped"],
  ...["/docs", "/docs/", "/Docs/a%2Fb", "//docs//a", "/%64ocs/a", "/docs%2fa", "/docs;v=1/a", "/docs\\a"],
  ...["//api", "/%61pi", "/api%2Fv1", "/api;x/v1", "/;x/api", "/api+", "/%ff", "/a%20b", "/api%0a", "/%2561pi"],
  ...["/x/../api", "/x/%2e%2e/api", "/x/..;/api", "/.", "/..%0a", "/...", "/api%00", "/api/%zz", "/%", "/;%2fx"],
  ...["/.well-known/skein/health", "/.well-known/acme-challenge/token", "/.well-known/acme-challenge/a.b"],
];

test("predicts the route, certificate and response of HAProxy for every host, path and scheme", async () => {
  const { apply, get, options } = createProxy();
  const serve = async (name, host, more) => createRoute(host, [await startTask(name)], { ...more, id: name });
  const secure = { isHttps: true, usesAcme: true };
  const routes = [
    await serve("shop", "shop.test", secure),
    await serve("api", "shop.test", { ...secure, path: "/api" }),
    await serve("v1", "shop.test", { ...secure, path: "/Api/v1", stripPath: true }),
    await serve("docs", "shop.test", { ...secure, path: "/docs", stripPath: true }),
    await serve("closed", "shop.test", { ...secure, path: "/closed", maintenancePage: "maintenance" }),
    createRoute("shop.test", [], { ...secure, path: "/stopped" }),
    createRoute("www.shop.test", [], { isHttps: true, redirectTo: "shop.test" }),
    await serve("wildcard", "*.shop.test", secure),
    await serve("exact", "api.shop.test", { path: "/api" }),
    await serve("plain", "plain.test", { path: "/docs", stripPath: true }),
    createRoute("www.plain.test", [], { path: "/docs", redirectTo: "plain.test" }),
    await serve("pending", "pending.test", secure),
  ];
  const certificates = ["shop.test", "*.shop.test", "www.shop.test"].map((host) => createCertificate(host));
  const acmeThumbprint = "t".repeat(43);
  expect(await apply(routes, { certificates, acmeThumbprint })).toEqual([]);

  const observe = async ({ scheme, host, path, query }: ProxyRequest, ca: string | undefined) => {
    const url = `${scheme}://${host}${path}${query}`;
    // Only the predicted certificate is trusted, so any other certificate fails with a different error.
    const response = await get(url, ca === undefined ? {} : { ca }).catch((error) => String(error));
    if (typeof response === "string")
      return /unrecognized name|handshake failure/.test(response) ? "no-certificate" : response;
    const { status, body, headers } = response;
    const location = headers.location?.replace(`:${options.httpsPort}`, "").replace(/^\//, `${scheme}://${host}/`);
    if (status === 308) return `redirect ${location}`;
    if (status === 200) return body === "ok\n" || body.endsWith(acmeThumbprint) ? "built-in" : `forward ${body}`;
    return body === "maintenance" ? body : ({ 400: "bad-path", 404: "no-route", 503: "no-tasks" }[status] ?? status);
  };
  const [predicted, observed, kinds] = [{}, {}, new Set()];
  for (const scheme of ["http", "https"] as const)
    for (const host of hosts)
      for (const [index, path] of paths.entries()) {
        const request = { scheme, host, path, query: index % 3 === 0 ? "?q=/../A" : "" };
        const { action, route, certificate } = resolveRequest(
          { routes, certificates, trustedProxies: [], acmeThumbprint },
          request,
        );
        const key = `${scheme}://${host}${path}`;
        kinds.add(action.kind);
        if (action.kind === "forward") predicted[key] = `forward ${route?.id} ${action.target}`;
        else predicted[key] = action.kind === "redirect" ? `redirect ${action.location}` : action.kind;
        observed[key] = await observe(request, certificate?.pem);
      }
  expect(predicted).toEqual(observed);
  expect(kinds.size).toBe(8);
});
