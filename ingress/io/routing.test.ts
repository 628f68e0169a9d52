import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { connect, createServer } from "node:http2";
import { createConnection } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { createCertificate, createProxy, createRoute, nextLoopbackAddress, startTask } from "./test/harness.ts";

const echoHeaders = () => startTask("", (request, response) => response.end(JSON.stringify(request.headers)));

test("routes by host, wildcard and the longest path prefix", async () => {
  const { apply, get } = createProxy();
  const [shop, api, wild] = await Promise.all(["shop", "api", "wild"].map((name) => startTask(name)));
  await apply([
    createRoute("shop.test", [shop]),
    createRoute("shop.test", [api], { path: "/api/v1", stripPath: true }),
    createRoute("*.shop.test", [wild]),
  ]);
  const expected = {
    "shop.test/": "shop /",
    "SHOP.test.:80/a": "shop /a",
    "shop.test/api/v10": "shop /api/v10",
    "shop.test/api/v1/": "api /",
    "shop.test/api/v1/users?page=2": "api /users?page=2",
    "eu.shop.test/api/v1": "wild /api/v1",
    "a.eu.shop.test/": "404 page not found\n",
    "other.test/": "404 page not found\n",
  };
  for (const [url, body] of Object.entries(expected)) expect((await get(`http://${url}`)).body, url).toBe(body);
});

test("redirects from HTTP to HTTPS, and from one host to another", async () => {
  const { apply, get, options } = createProxy();
  const certificates = [createCertificate("shop.test"), createCertificate("www.shop.test")];
  const routes = [
    createRoute("shop.test", [await startTask("shop")], { isHttps: true }),
    createRoute("www.shop.test", [], { isHttps: true, redirectTo: "shop.test" }),
  ];
  await apply(routes, { certificates });
  const port = options.httpsPort === 443 ? "" : `:${options.httpsPort}`;
  expect(await get("http://shop.test/a?b=1")).toMatchObject({
    status: 308,
    headers: { location: `https://shop.test${port}/a?b=1` },
  });
  expect((await get("https://www.shop.test/a?b=1", { ca: certificates[1].pem })).headers.location).toBe(
    "https://shop.test/a?b=1",
  );
  expect((await get("https://shop.test/a", { ca: certificates[0].pem })).body).toBe("shop /a");
});

test("serves a certificate only for its configured host, even if the certificate lists other names", async () => {
  const { apply, get } = createProxy();
  const certificate = createCertificate("a.test", "b.test");
  const tasks = [await startTask("task")];
  await apply([createRoute("a.test", tasks), createRoute("b.test", tasks)], { certificates: [certificate] });
  expect((await get("https://a.test/", { ca: certificate.pem })).status).toBe(200);
  await expect(get("https://b.test/", { ca: certificate.pem })).rejects.toThrow(/unrecognized name|handshake failure/);
});

test("replaces forwarding headers unless the peer is a trusted proxy", async () => {
  const { apply, get } = createProxy();
  const routes = [createRoute("shop.test", [await echoHeaders()])];
  const headers = {
    "x-forwarded-for": "6.6.6.6, 203.0.113.9, 198.51.100.1",
    "x-forwarded-proto": "https",
    "x-forwarded-prefix": "/forged",
    x_forwarded_for: "6.6.6.6",
    "X-Real_IP": "6.6.6.6",
    forwarded: "for=6.6.6.6",
  };
  const received = async () => JSON.parse((await get("http://shop.test/", { headers })).body);
  await apply(routes);
  expect(await received()).toEqual({
    host: "shop.test",
    "x-forwarded-for": "127.0.0.1",
    "x-real-ip": "127.0.0.1",
    "x-forwarded-proto": "http",
    "x-forwarded-host": "shop.test",
  });
  await apply(routes, { trustedProxies: ["127.0.0.0/8", "198.51.100.0/24"] });
  expect(await received()).toMatchObject({ "x-forwarded-for": "203.0.113.9", "x-forwarded-proto": "https" });
});

test("enforces allow lists and basic authentication regardless of how the path is encoded or capitalized", async () => {
  const { apply, get } = createProxy();
  const tasks = [await startTask("task")];
  const passwordHash = execFileSync("openssl", ["passwd", "-6", "secret"]).toString().trim();
  await apply([
    createRoute("shop.test", tasks),
    createRoute("shop.test", tasks, { path: "/admin", users: [`ops:${passwordHash}`] }),
    createRoute("shop.test", tasks, { path: "/nobody", users: [] }),
    createRoute("shop.test", tasks, { path: "/office", allow: ["192.0.2.0/24", "2001:db8::/32"] }),
    createRoute("shop.test", tasks, { path: "/local", allow: ["127.0.0.0/8"] }),
  ]);
  const expected = {
    "/admin": 401,
    "//admin": 401,
    "/%61dmin/x": 401,
    "/%2fadmin": 401,
    "/\\admin": 401,
    "/admin;x": 401,
    "/ADMIN": 401,
    "/%41dmin": 401,
    "/;x/admin": 401,
    "/;%2fx/admin": 400,
    "/admin#x": 400,
    "/admin%00": 400,
    "/x/../admin": 400,
    "/x/%2e%2e/admin": 400,
    "/x/..;/admin": 400,
    "/./admin": 400,
    "/admin/%zz": 400,
    "/%61dmin/%zz": 400,
    "/.well-known/x": 200,
    "/a%20b": 200,
    "/nobody": 401,
    "/office": 403,
    "/local": 200,
  };
  const statuses = {};
  for (const path of Object.keys(expected)) statuses[path] = (await get(`http://shop.test${path}`)).status;
  expect(statuses).toEqual(expected);
  expect((await get("http://shop.test/admin", { headers: { host: "shop.test/local" } })).status).toBe(400);
  const login = (password) =>
    get("http://shop.test/admin", { headers: { authorization: `Basic ${btoa(`ops:${password}`)}` } });
  expect([(await login("secret")).status, (await login("wrong")).status]).toEqual([200, 401]);
});

test("strips only the prefix that the route matched", async () => {
  const { apply, get } = createProxy();
  const tasks = [await startTask("task")];
  await apply([
    createRoute("shop.test", tasks, { path: "/Api", stripPath: true }),
    createRoute("shop.test", tasks, { path: "/api/admin", allow: [] }),
  ]);
  for (const path of ["/api%2Fx/admin", "/api\\x/admin", "/api%5cx/admin", "/;/api/x"])
    expect((await get(`http://shop.test${path}`)).status, path).toBe(400);
  expect((await get("http://shop.test//%61pi/a%2Fb")).body).toBe("task /a%2Fb");
});

test("blocks attempts to reach a protected path through a crafted request target, request smuggling or a protocol upgrade", async () => {
  const { apply, address, options } = createProxy();
  const received = [];
  const task = await startTask("", (request, response) => {
    received.push(`${request.url} ${request.headers.upgrade ?? ""}`.trim());
    response.end();
  });
  await apply([createRoute("a.test", [task]), createRoute("a.test", [task], { path: "/admin", allow: [] })]);
  const send = async (line, headers = "", body = "") => {
    const socket = createConnection(options.httpPort, address);
    socket.write(`${line} HTTP/1.1\r\nHost: a.test\r\n${headers}\r\n${body}`);
    const [response] = await once(socket, "data");
    socket.destroy();
    return Number(String(response).split(" ")[1]);
  };
  expect(await send("GET http://a.test/admin")).toBe(403);
  expect(await send("GET http://b.test/admin")).toBe(400);
  expect(await send("GET admin")).toBe(400);
  expect(await send("CONNECT a.test")).toBe(400);
  expect(await send("GET /admin", "Host: b.test\r\n")).toBe(400);
  const hidden = "0\r\n\r\nGET /admin HTTP/1.1\r\nHost: a.test\r\n\r\n";
  await send("POST /chunked", `Content-Length: ${hidden.length}\r\nTransfer-Encoding: chunked\r\n`, hidden);
  // After an upgrade to HTTP/2, the client could send any request through the tunnel.
  await send("GET /upgrade", "Connection: upgrade\r\nUpgrade: h2c\r\n");
  expect(received).toEqual(["/chunked", "/upgrade"]);
});

test("rejects password hashes that are unsupported or would stall the proxy", async () => {
  const { apply } = createProxy();
  const rejected = ["$apr1$salt$hash", "$2y$31$salt", "$6$rounds=999999999$salt$hash"];
  const accepted = [`$2y$05$${"a".repeat(53)}`, "$6$rounds=5000$salt$hash", "$5$salt$hash"];
  const routes = [...rejected, ...accepted].map((id) => createRoute("a.test", [], { id, users: [`ops:${id}`] }));
  expect((await apply(routes)).map(({ id }) => id)).toEqual(rejected);
});

test("routes a sticky session to the same task on every node", async () => {
  const nodes = [createProxy(), createProxy()];
  const tasks = await Promise.all(["a", "b", "c"].map((name) => startTask(name)));
  await nodes[0].apply([createRoute("shop.test", tasks, { isSticky: true })]);
  await nodes[1].apply([createRoute("shop.test", tasks.slice(2), { isSticky: true, replicas: 3 })]);
  await nodes[1].apply([createRoute("shop.test", tasks, { isSticky: true })]);
  const first = await nodes[0].get("http://shop.test/");
  const headers = { cookie: first.headers["set-cookie"][0].split(";")[0] };
  for (const node of [...nodes, ...nodes, ...nodes])
    expect((await node.get("http://shop.test/", { headers })).body).toBe(first.body);
});

test("serves a maintenance page exactly as written", async () => {
  const { apply, get } = createProxy();
  const maintenancePage = '<p>Back at "9" %[env(PATH)] $PATH\n\nbackend injected';
  await apply([createRoute("a.test", [], { maintenancePage }), createRoute("b.test", [], { maintenancePage: "" })]);
  expect(await get("http://a.test/")).toMatchObject({ status: 503, body: maintenancePage });
  expect((await get("http://b.test/")).body).toContain("Down for maintenance");
});

test("responds to an ACME HTTP-01 challenge only if the token in the path is valid", async () => {
  const { apply, get } = createProxy();
  const acmeThumbprint = "t".repeat(43);
  await apply([createRoute("shop.test", [], { isHttps: true, usesAcme: true })], { acmeThumbprint });
  expect((await get("http://shop.test/.well-known/acme-challenge/To-ken_1")).body).toBe(`To-ken_1.${acmeThumbprint}`);
  expect((await get("http://shop.test/.well-known/acme-challenge/<script>")).status).toBe(308);
});

test("forwards HTTP/2 streams in both directions with trailers, as gRPC requires", async () => {
  const { apply, address, options } = createProxy();
  const task = { address: nextLoopbackAddress(), port: 5051 };
  const server = createServer((request, response) => {
    response.addTrailers({ "grpc-status": "0" });
    request.pipe(response);
  });
  await once(server.listen(task.port, task.address), "listening");
  const certificate = createCertificate("grpc.test");
  await apply([createRoute("grpc.test", [task], { isHttps: true, isHttp2: true })], { certificates: [certificate] });
  const session = connect(`https://${address}:${options.httpsPort}`, { servername: "grpc.test", ca: certificate.pem });
  onTestFinished(() => {
    session.destroy();
    server.close();
  });
  const stream = session.request({ ":method": "POST", ":authority": "grpc.test", te: "trailers" });
  const trailers = once(stream, "trailers");
  stream.write("first");
  await once(stream, "readable");
  stream.end(" second");
  expect(await text(stream)).toBe("first second");
  expect((await trailers)[0]["grpc-status"]).toBe("0");
});

test("rejects invalid routes and certificates, including HAProxy syntax injection, without affecting valid routes", async () => {
  const { apply, get } = createProxy();
  const tasks = [await startTask("task")];
  const [good, other] = [createCertificate("good.test"), createCertificate("bad.test")];
  const wrongKey =
    good.pem.split("-----BEGIN CERTIFICATE")[0] + other.pem.slice(other.pem.indexOf("-----BEGIN CERTIFICATE"));
  const attacks = ["a b", 'a"', "a'", "a\nbackend x", "a\n", "a;show env", "%[env(PATH)]", '"$PATH"', "a#", "a\\"];
  const invalid = attacks.flatMap((value, index) => [
    createRoute(value, tasks, { id: `host${index}` }),
    createRoute("x.test", tasks, { id: `path${index}`, path: `/${value}` }),
    createRoute("x.test", tasks, { id: `redirect${index}`, redirectTo: value }),
    createRoute("x.test", tasks, { id: `allow${index}`, allow: [value] }),
    createRoute("x.test", tasks, { id: `user${index}`, users: [`ops:$6$${value}`] }),
  ]);
  const certificates = [{ host: "bad.test", pem: wrongKey }, good];
  const rejections = await apply([...invalid, createRoute("good.test", tasks)], { certificates });
  expect(rejections.map(({ id }) => id)).toEqual([...invalid.map(({ id }) => id), "bad.test"]);
  expect(rejections.at(-1).reason).toMatch(/^HAProxy rejected the certificate: .*private key/);
  expect((await get("https://good.test/", { ca: good.pem })).body).toBe("task /");
});
