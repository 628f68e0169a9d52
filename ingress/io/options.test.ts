import { once } from "node:events";
import { connect } from "node:net";
import { constants, createGunzip, gunzipSync } from "node:zlib";
import { describe, expect, test, vi } from "vitest";
import { createProxy, createRoute, startTask } from "./test/harness.ts";
import { echo, OptionSite, protocols } from "./test/option-site.ts";

const gzip = { "accept-encoding": "gzip" };
const largeText = "0123456789".repeat(30_000);

describe.each(protocols)("over %s", (protocol) => {
  test("sets and deletes headers, also in the proxy's own responses and in messages that fill a buffer", async () => {
    const site = new OptionSite(protocol);
    const policy = `default-src 'self' ${"a".repeat(3_900)}`;
    const task = await startTask("web", (incoming, response) => {
      response.setHeader("server", "app").setHeader("content-security-policy", "old");
      if (incoming.url === "/large") response.end(largeText);
      else echo(incoming, response);
    });
    const keys = {
      "response-headers": `Content-Security-Policy: ${policy}\nServer:`,
      "request-headers": `X-Policy: ${policy}\nX-Debug:`,
    };
    await site.deploy({
      web: { keys, tasks: [task] },
      denied: { keys: { ...keys, allow: "192.0.2.1" }, tasks: [task] },
      stopped: { keys, tasks: [] },
    });
    const statuses = { "web/large": 200, "denied/": 403, "stopped/": 503 };
    for (const [target, status] of Object.entries(statuses)) {
      const response = await site.send(target);
      expect(response).toMatchObject({ status, headers: { "content-security-policy": policy } });
      expect(response.headers).not.toHaveProperty("server");
    }
    const headers = { "x-policy": "forged", x_policy: "forged", "x-debug": "1", x_debug: "1" };
    const { text } = await site.send("web/", { method: "POST", headers, body: Buffer.from(largeText) });
    expect(JSON.parse(text)).toMatchObject({ headers: { "x-policy": policy }, length: largeText.length });
    expect(text).not.toMatch(/forged|debug/);
  });

  test("allows only the listed origins, and responds to their preflight requests before authentication", async () => {
    const site = new OptionSite(protocol);
    const task = await startTask("web", (_, response) => {
      response.writeHead(200, { "access-control-allow-origin": "*", vary: "Cookie" }).end();
    });
    const cors = "https://A.test:443, http://b.test:3000";
    await site.deploy({
      web: { keys: { cors }, tasks: [task] },
      open: { keys: { cors: "*" }, tasks: [task] },
      locked: { keys: { cors, auth: "secret:users" }, tasks: [task] },
    });
    const getCors = async (target: string, origin: string): Promise<readonly unknown[]> => {
      const { headers } = await site.send(target, { headers: { origin } });
      return [headers["access-control-allow-origin"], headers["access-control-allow-credentials"], headers.vary];
    };
    expect(await getCors("web/", "https://a.test")).toEqual(["https://a.test", "true", "Cookie, Origin"]);
    expect(await getCors("web/", "https://a.test.other")).toEqual([undefined, undefined, "Cookie, Origin"]);
    expect(await getCors("open/", "https://c.test")).toEqual(["*", undefined, "Cookie"]);
    const asked = { "access-control-request-method": "PUT", "access-control-request-headers": "x-a,x-b" };
    const preflight = (origin: string) => site.send("locked/", { method: "OPTIONS", headers: { origin, ...asked } });
    expect(await preflight("http://b.test:3000")).toMatchObject({
      status: 204,
      headers: {
        "access-control-allow-origin": "http://b.test:3000",
        "access-control-allow-methods": "PUT",
        "access-control-allow-headers": "x-a,x-b",
      },
    });
    expect((await preflight("http://b.test")).status).toBe(401);
  });

  test("compresses text, but passes events on at once, and does not hide a truncated response", async () => {
    const site = new OptionSite(protocol);
    let truncate = (): void => undefined;
    const task = await startTask("web", ({ url }, response) => {
      response.setHeader("content-type", url === "/events" ? "text/event-stream" : "text/html; charset=utf-8");
      if (url === "/") response.end(largeText);
      else response.write(url === "/events" ? "data: 1\n\n" : largeText);
      truncate = () => void response.destroy();
    });
    await site.deploy({ web: { keys: { compress: "true" }, tasks: [task] } });
    const compressed = await site.send("web/", { headers: gzip });
    expect(compressed.headers).toMatchObject({ "content-encoding": "gzip", vary: "Accept-Encoding" });
    expect(gunzipSync(compressed.body).toString()).toBe(largeText);
    expect((await site.send("web/")).text).toBe(largeText);
    const events = await site.open("web/events", { headers: gzip });
    expect(String(await once(events.stream, "data"))).toBe("data: 1\n\n");
    events.stream.destroy();
    const { stream } = await site.open("web/truncated", { headers: gzip });
    truncate();
    // Node.js reports no error if an HTTP/2 stream is reset with CANCEL.
    const wasReset = (): boolean => "rstCode" in stream && stream.rstCode !== 0;
    expect(await stream.toArray().then(wasReset, () => true)).toBe(true);
  });

  test("holds back no part of streamed plain text", async () => {
    const site = new OptionSite(protocol);
    const line = "step 1 of 2 is done\n";
    const task = await startTask("web", (_, response) => response.setHeader("content-type", "text/plain").write(line));
    await site.deploy({ web: { keys: { compress: "true" }, tasks: [task] } });
    const { headers, stream } = await site.open("web/", { headers: gzip });
    let received = "";
    // The stream never ends, which gunzip would otherwise report as an error.
    const gunzip = createGunzip({ finishFlush: constants.Z_SYNC_FLUSH });
    (headers["content-encoding"] === "gzip" ? stream.pipe(gunzip) : stream).on("data", (data) => {
      received += data;
    });
    await vi.waitFor(() => expect(received).toBe(line), 10_000);
    stream.destroy();
  });

  test("limits the rate of each route separately, and serves a client that keeps retrying", async () => {
    const site = new OptionSite(protocol);
    const tasks = [await startTask("web")];
    const limited = { keys: { "rate-limit": "3/h" }, tasks };
    await site.deploy({ web: limited, other: limited, fast: { keys: { "rate-limit": "2/s" }, tasks } });
    for (const status of [200, 200, 200, 429]) expect((await site.send("web/")).status).toBe(status);
    expect((await site.send("web/", { headers: { "x-forwarded-for": "192.0.2.1" } })).headers).toMatchObject({
      "retry-after": "3600",
    });
    expect((await site.send("other/")).status).toBe(200);
    for (const status of [429, 200])
      await vi.waitFor(async () => expect((await site.send("fast/")).status).toBe(status), 20_000);
  });

  test("limits a body with and without a declared length", async () => {
    const site = new OptionSite(protocol);
    const limit = 102_400;
    let mostBytes = 0;
    const completed: number[] = [];
    const task = await startTask("web", (incoming, response) => {
      let bytes = 0;
      incoming.on("data", ({ length }: Buffer) => {
        bytes += length;
        mostBytes = Math.max(mostBytes, bytes);
      });
      incoming.on("end", () => response.end(String(completed.push(bytes))));
    });
    await site.deploy({
      web: { keys: { "max-body": "100k" }, tasks: [task] },
      tiny: { keys: { "max-body": "10" }, tasks: [task] },
    });
    const upload = async (target: string, size: number, hasLength: boolean): Promise<number> => {
      const headers = hasLength ? { "content-length": size } : {};
      const { status, stream } = await site.open(target, { method: "POST", headers, body: Buffer.alloc(size) });
      stream.destroy();
      return status;
    };
    for (const hasLength of [true, false]) {
      expect(await upload("web/", limit, hasLength)).toBe(200);
      expect(await upload("web/", limit + 1, hasLength)).toBe(413);
      expect(await upload("tiny/", 11, hasLength)).toBe(413);
    }
    const endless = await site.open("web/", { method: "POST", body: Buffer.alloc(3 * limit), isEndless: true });
    expect(endless.status).toBe(413);
    endless.stream.destroy();
    expect((await site.send("web/")).status).toBe(200);
    expect({ mostBytes, completed }).toEqual({ mostBytes: limit, completed: [limit, limit, 0] });
    await vi.waitFor(async () => {
      const statuses = (await site.harness.proxy.getAccessLog()).map(({ status }) => status);
      expect(statuses.sort()).toEqual([200, 200, 200, 413, 413, 413, 413, 413]);
    }, 10_000);
  });

  test("responds with status 504 after the route's timeout, and does not repeat the request", async () => {
    const site = new OptionSite(protocol);
    const methods: unknown[] = [];
    const task = await startTask("web", ({ method }) => methods.push(method));
    await site.deploy({ web: { keys: { timeout: "1s" }, tasks: [task] } });
    const responses = await Promise.all(["GET", "POST"].map((method) => site.send("web/", { method })));
    expect(responses.map(({ status }) => status)).toEqual([504, 504]);
    expect(methods.sort()).toEqual(["GET", "POST"]);
  });

  test("serves the route's error page for the proxy's errors, but not for the application's", async () => {
    const site = new OptionSite(protocol);
    const task = await startTask("web", ({ url, socket }, response) => {
      if (url === "/crash") socket.destroy();
      if (url === "/own") response.writeHead(503).end("own");
    });
    const page = `<h1>Désolé</h1> %[src] $HOME ${"a".repeat(13_900)}`;
    const keys = { "error-page": "config:page", timeout: "1s" };
    const services = { web: { keys, tasks: [task] }, stopped: { keys, tasks: [] }, other: { tasks: [] } };
    await site.deploy(services, { "config/page": "previous" });
    await site.deploy(services, { "config/page": page });
    for (const [target, status] of Object.entries({ "web/crash": 502, "stopped/": 503, "web/hang": 504 })) {
      for (const method of ["GET", "POST"]) {
        const { text, headers, ...response } = await site.send(target, { method });
        expect([response.status, headers["content-type"], text === page]).toEqual([
          status,
          "text/html; charset=utf-8",
          true,
        ]);
      }
    }
    expect((await site.send("web/own")).text).toBe("own");
    expect((await site.send("other/")).text).not.toContain("Désolé");
  });

  test("applies the options to every request during reloads", async () => {
    const site = new OptionSite(protocol);
    const task = await startTask("web", (incoming, response) =>
      echo(incoming, response.setHeader("content-type", "application/json")),
    );
    const hanging = await startTask("hanging", () => undefined);
    const keys = { cors: "*", compress: "true", "rate-limit": "99999/s", "max-body": "1k", timeout: "1m" };
    const slow = { keys: { timeout: "1s", "error-page": "config:page" }, tasks: [hanging] };
    const deploy = (version: number) => {
      const headers = { "request-headers": `X-Version: ${version}`, "response-headers": `X-Version: ${version}` };
      return site.deploy({ slow, web: { keys: { ...keys, ...headers }, tasks: [task] } }, { "config/page": "Sorry" });
    };
    await deploy(0);
    const timedOut = site.send("slow/");
    await once(hanging.server, "request");
    const reloads = deploy(1).then(() => deploy(2));
    for (let version: unknown; version !== "2"; ) {
      const { headers, body } = await site.send("web/", { headers: gzip });
      version = headers["x-version"];
      expect(headers["access-control-allow-origin"]).toBe("*");
      expect(JSON.parse(gunzipSync(body).toString()).headers["x-version"]).toBe(version);
      expect((await site.open("web/", { method: "POST", body: Buffer.alloc(1_025) })).status).toBe(413);
    }
    await reloads;
    expect(await timedOut).toMatchObject({ status: 504, text: "Sorry" });
  });
});

test.each(["sized", "chunked"])(
  "responds with 413 to a client that reads only after sending a %s body",
  async (kind) => {
    const { apply, address, options } = createProxy();
    await apply([createRoute("a.test", [await startTask("a", echo)], { options: { maxBodyBytes: 1_000 } })]);
    // Larger than the socket buffers.
    const body = Buffer.alloc(16 * 2 ** 20);
    const socket = connect(options.httpPort, address).on("error", () => undefined);
    const [head, tail] =
      kind === "sized"
        ? [`Content-Length: ${body.length}\r\n\r\n`, ""]
        : [`Transfer-Encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n`, "\r\n0\r\n\r\n"];
    socket.write(`POST / HTTP/1.1\r\nHost: a.test\r\n${head}`);
    expect(await new Promise((resolve) => socket.write(Buffer.concat([body, Buffer.from(tail)]), resolve))).toBeFalsy();
    expect(String(await once(socket, "data"))).toMatch(/^HTTP\/1\.1 413 /);
    socket.destroy();
  },
);

test("keeps the error page of a route that the node rejects", async () => {
  const { apply, get } = createProxy();
  const route = createRoute("a.test", [await startTask("a")], { users: ["invalid"], errorPage: "Sorry" });
  expect(await apply([route])).toHaveLength(1);
  expect(await get("http://a.test/")).toMatchObject({ status: 503, body: "Sorry" });
});

test("counts the requests of each client behind a trusted proxy, and of each IPv6 subnet", async () => {
  const { apply, get } = createProxy();
  const options = { rateLimit: { requests: 1, periodMs: 3_600_000 } };
  await apply([createRoute("a.test", [await startTask("a")], { options })], { trustedProxies: ["127.0.0.0/8"] });
  const statuses: number[] = [];
  for (const client of ["192.0.2.1", "192.0.2.2", "192.0.2.1", "2001:db8::1", "2001:db8:0:1::1", "2001:db8::2"])
    statuses.push((await get("http://a.test/", { headers: { "x-forwarded-for": client } })).status);
  expect(statuses).toEqual([200, 200, 429, 200, 200, 429]);
});

test("does not serve a route whose options a manager failed to validate", async () => {
  const { apply, get } = createProxy();
  const options = { responseHeaders: [{ name: "X-A", value: "a\nbackend b" }] };
  const rejections = await apply([createRoute("a.test", [await startTask("a")], { options })]);
  expect(rejections).toMatchObject([{ reason: "invalid option" }]);
  expect((await get("http://a.test/")).status).toBe(503);
});
