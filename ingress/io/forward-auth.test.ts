import { once } from "node:events";
import type { IncomingHttpHeaders, RequestListener } from "node:http";
import { connect } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { startTask } from "./test/harness.ts";
import { echo, OptionSite, protocols } from "./test/option-site.ts";

const keys = { "forward-auth": "sso/check?group=a%20b", "forward-auth-headers": "X-User,X-Role,Authorization" };
const signedIn = { cookie: "session=valid" };
const token = `Bearer ${"t".repeat(8_000)}`;
const signInPage = "<p>Sign in</p>".repeat(2_000);

/** Starts an application that records its requests, and an authentication service that accepts one cookie. */
async function startServices(handler?: RequestListener) {
  const served: unknown[] = [];
  const checks: { url: string | undefined; method: string | undefined; headers: IncomingHttpHeaders }[] = [];
  const web = await startTask("web", (incoming, response) => {
    served.push(incoming.url);
    echo(incoming, response);
  });
  const check: RequestListener = ({ url, method, headers }, response) => {
    checks.push({ url, method, headers });
    response.writeEarlyHints({ link: "</a.css>; rel=preload" });
    if (headers.cookie === signedIn.cookie)
      response.writeHead(202, { "x-user": "ann", authorization: token, "x-other": "1" }).end("ok");
    else response.writeHead(302, { location: "https://id.test/", "set-cookie": ["a=1", "b=2"] }).end(signInPage);
  };
  const sso = await startTask("sso", handler ?? check);
  return { served, checks, services: { web: { keys, tasks: [web] }, sso: { tasks: [sso] } } };
}

/** Node.js reads and writes the bytes of a header as Latin-1. */
const utf8Name = Buffer.from("Zoë").toString("latin1");

/** Behaves like the `ForwardAuth` implementation in the source of Authelia 4.39. */
const imitateAuthelia: RequestListener = ({ url = "", headers }, response) => {
  const [method, scheme, host, uri] = ["method", "proto", "host", "uri"].map((name) => headers[`x-forwarded-${name}`]);
  const portal = new URL(url, "https://sso.site.test").searchParams.get("authelia_url");
  if (scheme !== "https" || host === undefined || method === undefined) return void response.writeHead(400).end();
  if (uri === "/public") return void response.end();
  if (headers.cookie === signedIn.cookie || headers["proxy-authorization"] === "Basic valid") {
    const identity = { "Remote-User": "zoe", "Remote-Name": utf8Name, "Remote-Groups": "", "Remote-Email": "" };
    return void response.writeHead(200, identity).end();
  }
  const status = headers.accept !== "text/html" ? 401 : method === "GET" ? 302 : 303;
  response.writeHead(status, { location: `${portal}?rd=${encodeURIComponent(`https://${host}${uri}`)}` }).end();
};

describe.each(protocols)("over %s", (protocol) => {
  test("forwards an accepted request with its body, and with only the service's identity headers", async () => {
    const site = new OptionSite(protocol);
    const { checks, services } = await startServices();
    expect(await site.deploy(services)).toEqual([]);
    const identities = ["x-user", "x_user", "x-role", "x_role", "remote-user", "x_auth-request_email"];
    const forged = Object.fromEntries(identities.map((name) => [name, "forged"]));
    const headers = { ...signedIn, ...forged, authorization: "Basic own" };
    const { text } = await site.send("web/a%20b?c=d", { method: "POST", headers, body: Buffer.alloc(300_000) });
    expect(JSON.parse(text)).toMatchObject({ headers: { "x-user": "ann", authorization: token }, length: 300_000 });
    expect(text).not.toMatch(/forged|x-other|Basic own/);
    const misleading = ["x-forwarded-uri", "x_forwarded_host", "x-original-url", "x-skein-auth-route"];
    const lies = {
      host: "WEB.site.test.",
      ...Object.fromEntries(misleading.map((name) => [name, "forged"])),
    };
    await site.send("web/", { headers: lies });
    expect(JSON.stringify(checks)).not.toContain("forged");
    expect(checks).toMatchObject([
      {
        method: "GET",
        url: "/check?group=a%20b",
        headers: {
          host: "sso.site.test",
          authorization: "Basic own",
          "x-forwarded-method": "POST",
          "x-forwarded-proto": "https",
          "x-forwarded-host": "web.site.test",
          "x-forwarded-uri": "/a%20b?c=d",
          "x-forwarded-for": expect.stringMatching(/^127\.[\d.]+$/),
        },
      },
      { headers: { "x-forwarded-host": "web.site.test" } },
    ]);
  });

  test("relays a denial with its headers and body", async () => {
    const site = new OptionSite(protocol);
    const { served, services } = await startServices();
    const web = {
      ...services.web,
      keys: { ...keys, "response-headers": "X-A: 1", compress: "true", "max-body": "1m" },
    };
    await site.deploy({ ...services, web });
    const headers = { location: "https://id.test/", "set-cookie": ["a=1", "b=2"], "x-a": "1" };
    for (const request of [{}, { method: "POST", body: Buffer.alloc(1_000) }, { method: "HEAD" }]) {
      const { body: _, text, ...head } = await site.send("web/", request);
      expect(head).toMatchObject({ status: 302, headers });
      expect(text === (request.method === "HEAD" ? "" : signInPage)).toBe(true);
    }
    expect(served).toEqual([]);
  });

  test("cuts off a denial that is larger than a buffer", async () => {
    const site = new OptionSite(protocol);
    const { services } = await startServices((_, response) => response.writeHead(403).end("a".repeat(200_000)));
    await site.deploy(services);
    const { status, text } = await site.send("web/");
    expect([status, Math.round(text.length / 1_024)]).toEqual([403, 32]);
  });

  test("denies all requests if the service crashes, is stopped, is missing, or does not serve the path", async () => {
    const site = new OptionSite(protocol);
    const { served, services } = await startServices((incoming) => incoming.socket.destroy());
    const { web, sso } = services;
    const expectDenied = async (): Promise<void> =>
      expect((await site.send("web/", { headers: signedIn })).status).toBe(503);
    for (const tasks of [sso.tasks, []]) {
      expect(await site.deploy({ web, sso: { tasks } })).toEqual([]);
      await expectDenied();
    }
    const open = { tasks: [await startTask("open")] };
    const shadow = { ...open, keys: { host: "sso.site.test", path: "/check" } };
    for (const others of [{}, { sso: { ...open, keys: { path: "/other" } } }, { sso: open, shadow }]) {
      const rejections = await site.deploy({ web, ...others });
      expect(rejections).toMatchObject([{ id: "web/", reason: expect.stringContaining("service sso does not exist") }]);
      await expectDenied();
    }
    expect(served).toEqual([]);
  });

  test("sends checks to a renamed service while its predecessor still has the host", async () => {
    const site = new OptionSite(protocol);
    const { checks, services } = await startServices();
    const old = { keys: { host: "sso.site.test" }, tasks: [await startTask("old", echo)] };
    expect(await site.deploy({ ...services, old })).toMatchObject([{ id: "sso/" }]);
    expect((await site.send("web/", { headers: signedIn })).status).toBe(200);
    expect((await site.send("web/")).status).toBe(302);
    expect((await site.send("sso/")).status).toBe(200);
    expect(checks).toMatchObject([{ headers: { host: "sso.site.test" } }, {}]);
  });

  test("serves the route's error page and headers if the service has been removed", async () => {
    const site = new OptionSite(protocol);
    const { served, services } = await startServices();
    const web = { ...services.web, keys: { ...keys, "error-page": "config:page", "response-headers": "X-A: 1" } };
    await site.deploy({ ...services, web }, { "config/page": "Sorry" });
    expect(await site.deploy({ web }, { "config/page": "Sorry" })).toHaveLength(1);
    const response = await site.send("web/", { headers: signedIn });
    expect(response).toMatchObject({ status: 503, text: "Sorry", headers: { "x-a": "1" } });
    expect(served).toEqual([]);
  });

  test("follows the contract of Authelia's forward-auth endpoint", async () => {
    const site = new OptionSite(protocol);
    const { services } = await startServices(imitateAuthelia);
    const autheliaKeys = {
      "forward-auth": "sso/api/authz/forward-auth?authelia_url=https%3A%2F%2Fsso.site.test%2F",
      "forward-auth-headers": "Remote-User,Remote-Groups,Remote-Email,Remote-Name",
    };
    await site.deploy({ ...services, web: { ...services.web, keys: autheliaKeys } });
    const location = `https://sso.site.test/?rd=${encodeURIComponent("https://web.site.test/a?b=%2F")}`;
    for (const [method, accept, status] of [
      ["GET", "text/html", 302],
      ["POST", "text/html", 303],
      ["GET", "application/json", 401],
    ] as const) {
      const response = await site.send("web/a?b=%2F", { method, headers: { accept } });
      expect(response).toMatchObject({ status, headers: { location } });
    }
    const forged = { "remote-user": "forged", "remote-groups": "forged", "remote-email": "forged" };
    for (const credentials of [signedIn, { "proxy-authorization": "Basic valid" }]) {
      const { text } = await site.send("web/", { headers: { ...credentials, ...forged } });
      expect(JSON.parse(text).headers).toMatchObject({ "remote-user": "zoe", "remote-name": utf8Name });
      expect(text).not.toContain("forged");
    }
    // A path with the policy "bypass" is allowed without an identity.
    const bypassed = await site.send("web/public", { headers: forged });
    expect([bypassed.status, bypassed.text.includes("remote-")]).toEqual([200, false]);
  });

  test("does not bypass the allow list or the password of the service's own routes", async () => {
    const site = new OptionSite(protocol);
    const { checks, services } = await startServices();
    const guarded = { "check.host": "sso.site.test", "check.port": "80", "check.path": "/check" };
    for (const [guard, status] of [
      [{ "check.allow": "192.0.2.1" }, 403],
      [{ "check.allow": "192.0.2.1", "check.compress": "true" }, 403],
      [{ "check.auth": "secret:users" }, 401],
    ] as const) {
      await site.deploy({ ...services, sso: { ...services.sso, keys: { ...guarded, ...guard } } });
      expect((await site.send("web/", { headers: signedIn })).status).toBe(status);
    }
    expect(checks).toEqual([]);
  });

  test("checks every request during reloads that move the service to another backend", async () => {
    const site = new OptionSite(protocol);
    const { services } = await startServices();
    const open = { keys: { compress: "true" }, tasks: [await startTask("open")] };
    await site.deploy(services);
    const progress = { isDone: false };
    const reload = async (): Promise<void> => {
      for (const others of [{ a: open }, { a: open, b: open }, { c: open }])
        await site.deploy({ ...services, ...others });
      progress.isDone = true;
    };
    const send = async (headers: Readonly<Record<string, string>>, status: number): Promise<void> => {
      while (!progress.isDone) expect((await site.send("web/", { headers })).status).toBe(status);
    };
    await Promise.all([reload(), send(signedIn, 200), send({}, 302)]);
  });
});

test.each([
  ["still runs", true],
  ["has been removed", false],
])("checks a request that began before its route switched from a service that %s", async (_, keepsPrevious) => {
  const site = new OptionSite("HTTP/1.1");
  const { checks, services } = await startServices();
  const protect = (target: string) => ({ ...services.web, keys: { tls: "off", "forward-auth": target } });
  const old = { tasks: [await startTask("old", (_incoming, response) => response.writeHead(401).end())] };
  await site.deploy({ web: protect("old/verify"), old });
  const socket = connect(site.harness.options.httpPort, site.harness.address);
  onTestFinished(() => void socket.destroy());
  await once(socket, "connect");
  socket.write("GET / HTTP/1.1\r\nHost: web.site.test\r\n");
  // The worker accepts connections in order, so it now has the unfinished request.
  await site.harness.get("http://web.site.test/");
  await site.deploy({ web: protect("sso/check?a=%20"), sso: services.sso, ...(keepsPrevious && { old }) });
  socket.write(`Cookie: ${signedIn.cookie}\r\n\r\n`);
  expect(String(await once(socket, "data"))).toMatch(/^HTTP\/1\.1 200 /);
  expect(checks).toMatchObject([{ url: "/check?a=%20", headers: { host: "sso.site.test" } }]);
});

test("sends the cookies that the service renews to the browser, and keeps them out of shared caches", async () => {
  const site = new OptionSite("HTTP/1.1");
  const cookies = [0, 1, 2].map(
    (part) => `session_${part}=${"a".repeat(4_000)}; Expires=Fri, 01 Jan 2100 00:00:00 GMT`,
  );
  const sso = await startTask("sso", ({ headers }, response) => {
    const renewed = { "/unchanged": [], "/too-large": [...cookies, ...cookies] }[headers["x-forwarded-uri"]] ?? cookies;
    response.writeHead(204, { "set-cookie": renewed }).end();
  });
  const caching = { "cache-control": "public, max-age=60", "cdn-cache-control": "max-age=60" };
  const web = await startTask("web", ({ url, socket }, response) => {
    if (url === "/crash") return void socket.destroy();
    response.writeHead(200, { ...caching, ...(url === "/sign-out" && { "Set-Cookie": "session_0=" }) });
    response.end(Buffer.alloc(200_000));
  });
  await site.deploy({ web: { keys, tasks: [web] }, sso: { tasks: [sso] } });
  const getHeaders = async (path: string) => (await site.send(`web${path}`, { method: "POST" })).headers;
  const renewed = await getHeaders("/");
  expect(renewed).toMatchObject({ "set-cookie": cookies, "cache-control": "private, max-age=60" });
  expect(renewed).not.toHaveProperty("cdn-cache-control");
  expect(await getHeaders("/crash")).toMatchObject({ "set-cookie": cookies });
  expect((await getHeaders("/sign-out"))["set-cookie"]).toEqual(["session_0=", ...cookies.slice(1)]);
  for (const headers of [await getHeaders("/unchanged"), await getHeaders("/too-large")])
    expect([headers["set-cookie"], headers]).toMatchObject([undefined, caching]);
});
