import { once } from "node:events";
import { createServer } from "node:http";
import { connect, createServer as createHttp2Server } from "node:http2";
import { createConnection } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { clients } from "./test/clients.ts";
import { createCertificate, createProxy, createRoute, nextLoopbackAddress, startTask } from "./test/harness.ts";

const echoHeaders = () => startTask("", (request, response) => response.end(JSON.stringify(request.headers)));

/** Sends the bytes to the HTTP port, and returns everything that the proxy sends until it closes the connection. */
function sendRaw({ address, options }, ...parts) {
  const socket = createConnection(options.httpPort, address);
  socket.write(Buffer.concat(parts.map((part) => Buffer.from(part))));
  return text(socket).catch(() => "");
}

/** Routes grpc.test to an HTTP/2 server, and connects a client. `onStream` is the server's handler. */
async function serveGrpc(onStream = () => undefined) {
  const { apply, proxy, address, options } = createProxy();
  const task = { address: nextLoopbackAddress(), port: 5_051 };
  const server = createHttp2Server().on("stream", onStream);
  await once(server.listen(task.port, task.address), "listening");
  const certificate = createCertificate("grpc.test");
  await apply([createRoute("grpc.test", [task], { isHttp2: true })], { certificates: [certificate] });
  const session = connect(`https://${address}:${options.httpsPort}`, { servername: "grpc.test", ca: certificate.pem });
  onTestFinished(() => {
    session.destroy();
    server.close();
  });
  return { proxy, server, session };
}

test("passes on the ACME challenges of hosts whose certificates Skein does not order", async () => {
  const { apply, get, getWorkerPid } = createProxy();
  const tasks = [await startTask("task")];
  const acmeThumbprint = "t".repeat(43);
  const path = "/.well-known/acme-challenge/token";
  const routes = [
    createRoute("mail.test", tasks),
    createRoute("own.test", tasks, { isHttps: true }),
    createRoute("*.users.test", tasks, { isHttps: true, usesAcme: true }),
    createRoute("shop.users.test", tasks, { path: "/shop", isHttps: true, usesAcme: true }),
  ];
  await apply(routes, { acmeThumbprint });
  const [own, proxy] = [`task ${path}`, `token.${acmeThumbprint}`];
  const expected = {
    "mail.test": own,
    "own.test": own,
    "ann.users.test": own,
    "shop.users.test": proxy,
    "new.test": proxy,
  };
  for (const [host, body] of Object.entries(expected))
    expect((await get(`http://${host}${path}`)).body, host).toBe(body);
  const pid = getWorkerPid();
  await apply([createRoute("mail.test", tasks, { isHttps: true, usesAcme: true })], { acmeThumbprint });
  expect([(await get(`http://mail.test${path}`)).body, getWorkerPid()]).toEqual([proxy, pid]);
});

test("forwards 32 KiB of headers in 300 lines in both directions", async () => {
  const harness = createProxy();
  const lines = Array.from({ length: 298 }, (_, index) => [`x-${index + 100}`, "~".repeat(100)]);
  const task = { address: nextLoopbackAddress(), port: 8_000 };
  const server = createServer({ maxHeaderSize: 2 ** 17 }, (request, response) =>
    response.writeHead(200, Object.fromEntries(lines.map(([name]) => [name, request.headers[name]]))).end(),
  );
  await once(server.listen(task.port, task.address), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  const certificate = createCertificate("a.test");
  await harness.apply([createRoute("a.test", [task])], { certificates: [certificate] });
  const block = lines.map(([name, value]) => `${name}: ${value}\r\n`).join("");
  expect(await sendRaw(harness, `GET / HTTP/1.0\r\nHost: a.test\r\n${block}\r\n`)).toContain(block);
  const tls = { servername: "a.test", ca: certificate.pem, maxHeaderListPairs: 1_000 };
  const session = connect(`https://${harness.address}:${harness.options.httpsPort}`, tls);
  onTestFinished(() => session.destroy());
  const [headers] = await once(session.request({ ":authority": "a.test", ...Object.fromEntries(lines) }), "response");
  expect(headers).toMatchObject(Object.fromEntries(lines));
});

test("keeps the X-Forwarded-* headers of a trusted proxy, except for spellings with underscores", async () => {
  const { apply, get } = createProxy();
  await apply([createRoute("a.test", [await echoHeaders()], { path: "/app", stripPath: true })], {
    trustedProxies: ["127.0.0.0/8"],
  });
  const kept = { "x-forwarded-user": "ann", "x-forwarded-port": "8443", "x-forwarded-host": "www.test" };
  const removed = {
    x_forwarded_user: "root",
    "x-forwarded_for": "6.6.6.6",
    "x-real-ip": "6.6.6.6",
  };
  const { body } = await get("http://a.test/app/", {
    headers: { ...kept, ...removed, "x-forwarded-prefix": "/outer/" },
  });
  expect(JSON.parse(body)).toEqual({
    ...kept,
    host: "a.test",
    "x-forwarded-for": "127.0.0.1",
    "x-real-ip": "127.0.0.1",
    "x-forwarded-proto": "http",
    "x-forwarded-prefix": "/outer/app",
  });
  const expected = {
    "[2001:db8::1]:443": "2001:db8::1",
    "[2001:db8::1]": "2001:db8::1",
    "2001:db8::1:443": "2001:db8::1:443",
    "6.6.6.6, 203.0.113.7:5678, 127.0.0.2:80": "203.0.113.7",
    "6.6.6.6, unknown": "127.0.0.1",
  };
  for (const [list, client] of Object.entries(expected)) {
    const response = await get("http://a.test/app/", { headers: { "x-forwarded-for": list } });
    expect(JSON.parse(response.body)["x-forwarded-for"], list).toBe(client);
  }
});

test("redirects a page request for a stripped prefix to the prefix with a slash", async () => {
  const { apply, get } = createProxy();
  const tasks = [await startTask("task")];
  await apply([
    createRoute("a.test", tasks, { path: "/docs", stripPath: true }),
    createRoute("a.test", tasks, { path: "/api" }),
  ]);
  const expected = {
    "/docs": "/docs/",
    "//docs": "/docs/",
    "/docs?a=%20&b": "/docs/?a=%20&b",
    "/docs/": undefined,
    "/docs/a": undefined,
    "/api": undefined,
  };
  for (const [path, location] of Object.entries(expected))
    expect((await get(`http://a.test${path}`)).headers.location, path).toBe(location);
  expect((await get("http://a.test/docs", { method: "POST" })).body).toBe("task /");
  expect((await get("http://a.test/docs", { headers: { connection: "upgrade", upgrade: "other" } })).body).toBe(
    "task /",
  );
});

test("responds to a health check without a host name, and fails it while the node is out of service", async () => {
  const harness = createProxy();
  const routes = [createRoute("a.test", [await startTask("task")])];
  const check = () => sendRaw(harness, "GET /.well-known/skein/health HTTP/1.0\r\n\r\n");
  await harness.apply(routes);
  const pid = harness.getWorkerPid();
  expect(await check()).toMatch(/^HTTP\S+ 200/);
  const checkStrictly = async () => (await harness.get("http://a.test/.well-known/skein/health?strict")).status;
  expect(await checkStrictly()).toBe(200);
  await harness.apply(routes, { isCutOff: true });
  expect([await checkStrictly(), await check()]).toEqual([503, expect.stringMatching(/^HTTP\S+ 200/)]);
  await harness.apply(routes, { isOutOfService: true });
  expect(await check()).toMatch(/^HTTP\S+ 503/);
  expect((await harness.get("http://a.test/")).status).toBe(200);
  await harness.apply(routes);
  expect([await check(), harness.getWorkerPid()]).toEqual([expect.stringMatching(/^HTTP\S+ 200/), pid]);
});

test("takes the client's address from a PROXY header only if the peer is a trusted proxy", async () => {
  const harness = createProxy();
  const routes = [createRoute("a.test", [await echoHeaders()])];
  const request = "GET / HTTP/1.0\r\nHost: a.test\r\nX-Forwarded-For: 6.6.6.6\r\n\r\n";
  const version1 = "PROXY TCP4 203.0.113.7 192.0.2.1 5678 80\r\n";
  const version2 = Buffer.from("0d0a0d0a000d0a515549540a2111000ccb007107c0000201162e0050", "hex");
  await harness.apply(routes, { trustedProxies: ["127.0.0.0/8"], expectsProxyProtocol: true });
  for (const header of [version1, version2])
    expect(await sendRaw(harness, header, request)).toContain('"x-forwarded-for":"203.0.113.7"');
  expect(await sendRaw(harness, request)).toBe("");
  await harness.apply(routes, { trustedProxies: ["192.0.2.0/24"], expectsProxyProtocol: true });
  await expect.poll(() => sendRaw(harness, version1, request)).toMatch(/^HTTP\S+ 400/);
  await expect.poll(() => sendRaw(harness, request)).toContain('"x-forwarded-for":"127.0.0.1"');
});

test("rejects a large upload with the route's status instead of closing the connection", async () => {
  const { apply, address, options, proxy } = createProxy();
  const certificate = createCertificate("a.test");
  await apply([createRoute("a.test", [], { allow: [] })], { certificates: [certificate] });
  const client = clients["HTTP/2"]({ origin: `${address}:${options.httpsPort}`, host: "a.test", ca: certificate.pem });
  onTestFinished(client.close);
  for (let count = 0; count < 5; count += 1)
    expect(await client.send({ method: "POST", path: "/", body: Buffer.alloc(2 ** 20) })).toBe(403);
  await expect.poll(async () => (await proxy.getAccessLog()).map(({ status }) => status)).toEqual(Array(5).fill(403));
});

test("limits the deliveries and responds when a task fails after an interim response", async () => {
  const { apply, address, options, proxy } = createProxy();
  const certificate = createCertificate("a.test");
  const methods = [];
  const task = await startTask("", ({ method, url, socket }, response) => {
    if (url === "/warm-up") return void response.end();
    methods.push(method);
    socket.end("HTTP/1.1 103 Early Hints\r\n\r\n");
  });
  await apply([createRoute("a.test", [task])], { certificates: [certificate] });
  const client = clients["HTTP/2"]({ origin: `${address}:${options.httpsPort}`, host: "a.test", ca: certificate.pem });
  onTestFinished(client.close);
  await client.send({ method: "POST", path: "/warm-up" });
  expect([await client.send({ method: "POST", path: "/" }), methods]).toEqual([502, ["POST"]]);
  await expect.poll(() => proxy.getAccessLog()).toContainEqual(expect.objectContaining({ status: 502 }));
  await client.send({ method: "GET", path: "/" });
  expect(methods.length).toBeLessThanOrEqual(3);
});

test("passes on the status of a streaming gRPC call that the task rejects early", async () => {
  const { session } = await serveGrpc((stream) => {
    stream.on("error", () => undefined).respond({ "grpc-status": "16" }, { endStream: true });
    stream.close();
  });
  const endStreamFlag = 1;
  for (let count = 0; count < 20; count += 1) {
    const call = session.request({ ":method": "POST", ":authority": "grpc.test", te: "trailers" });
    call.on("error", () => undefined).write("message");
    const [headers, flags] = await once(call, "response");
    expect([headers["grpc-status"], flags & endStreamFlag]).toEqual(["16", endStreamFlag]);
    call.destroy();
  }
});

test("accepts identical large uploads, both in parallel and one after another", async () => {
  const { apply, address, options } = createProxy();
  const certificate = createCertificate("a.test");
  const task = await startTask("", (request, response) => request.resume().on("end", () => response.end()));
  await apply([createRoute("a.test", [task])], { certificates: [certificate] });
  const client = clients["HTTP/2"]({ origin: `${address}:${options.httpsPort}`, host: "a.test", ca: certificate.pem });
  onTestFinished(client.close);
  const upload = () => client.send({ method: "POST", path: "/", body: Buffer.alloc(100_000) });
  for (let round = 0; round < 5; round += 1)
    expect(await Promise.all([upload(), upload(), upload()])).toEqual([200, 200, 200]);
});

test("counts gRPC calls that fail with a server error as errors of their task", async () => {
  const { proxy, session } = await serveGrpc((stream, headers) => {
    const response = { "content-type": "application/grpc", "grpc-status": headers[":path"]?.slice(1) };
    stream
      .on("error", () => undefined)
      .resume()
      .on("end", () => stream.respond(response, { endStream: true }));
  });
  const [ok, notFound, internal, unavailable] = [0, 5, 13, 14];
  for (const code of [ok, notFound, internal, unavailable])
    await once(
      session.request({ ":method": "POST", ":path": `/${code}`, ":authority": "grpc.test" }).end(),
      "response",
    );
  await expect.poll(() => proxy.getTaskTraffic("grpc.test")).toMatchObject([{ attempts: 4, responses5xx: 2 }]);
});

test("preserves the authority, the trailers and the cancellation of a gRPC call", async () => {
  const { server, session } = await serveGrpc();
  const call = async () => {
    const outgoing = session.request({
      ":method": "POST",
      ":path": "/a.B/C",
      ":authority": "grpc.test",
      te: "trailers",
    });
    outgoing.on("error", () => undefined).end("message");
    const [incoming, headers] = await once(server, "stream");
    expect(headers).toMatchObject({ ":authority": "grpc.test", ":path": "/a.B/C", te: "trailers" });
    await text(incoming.on("error", () => undefined).iterator({ destroyOnReturn: false }));
    return { incoming, outgoing };
  };
  const failed = await call();
  failed.incoming.respond({ "grpc-status": "5" }, { endStream: true });
  const [headers, flags] = await once(failed.outgoing, "response");
  const endStreamFlag = 1;
  expect([headers["grpc-status"], flags & endStreamFlag]).toEqual(["5", endStreamFlag]);
  const sized = await call();
  sized.incoming.respond({ "content-type": "application/grpc", "content-length": "5" }, { waitForTrailers: true });
  sized.incoming.on("wantTrailers", () => sized.incoming.sendTrailers({ "grpc-status": "0" })).end("reply");
  const trailers = [];
  sized.outgoing.on("trailers", (received) => trailers.push(received["grpc-status"]));
  expect([await text(sized.outgoing), trailers]).toEqual(["reply", ["0"]]);
  const cancelled = await call();
  cancelled.incoming.respond();
  await once(cancelled.outgoing, "response");
  const cancelCode = 8;
  cancelled.outgoing.close(cancelCode);
  await expect.poll(() => cancelled.incoming.closed).toBe(true);
});
