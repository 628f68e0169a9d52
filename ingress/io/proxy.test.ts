import { once } from "node:events";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { createServer } from "node:net";
import { dirname } from "node:path";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { IngressProxy } from "./proxy.ts";
import { createCertificate, createProxy, createRoute, startTask } from "./test/harness.ts";

const empty = { certificates: [], trustedProxies: [] };

/** A task that responds only when the test releases it. */
async function startSlowTask() {
  const arrived = Promise.withResolvers();
  const task = await startTask("", (_, response) => arrived.resolve(() => response.end("slow")));
  return { task, arrived: arrived.promise };
}

test("runs HAProxy without root privileges, and only while there are routes", async () => {
  const { apply, get, getWorkerPid, options } = createProxy();
  await apply([]);
  await expect(get("http://shop.test/")).rejects.toThrow("ECONNREFUSED");
  await apply([createRoute("shop.test", [await startTask("shop")])]);
  expect((await get("http://shop.test/")).body).toBe("shop /");
  expect(readFileSync(`/proc/${getWorkerPid()}/status`, "utf8")).toMatch(/^Uid:\t[1-9]/m);
  await apply([]);
  await expect(get("http://shop.test/")).rejects.toThrow("ECONNREFUSED");
  expect(existsSync(options.directory)).toBe(false);
});

test("changes tasks, routes and certificates without a reload", async () => {
  const { apply, get, getWorkerPid, warnings } = createProxy();
  await apply([createRoute("a.test", [await startTask("first")])]);
  const pid = getWorkerPid();
  for (let version = 0; version < 10; version += 1) {
    const certificate = createCertificate("b.test");
    const tasks = [await startTask(`v${version}`)];
    await apply([createRoute("a.test", tasks), createRoute("b.test", tasks)], { certificates: [certificate] });
    expect((await get("http://a.test/")).body).toBe(`v${version} /`);
    expect((await get("https://b.test/", { ca: certificate.pem })).body).toBe(`v${version} /`);
  }
  await apply([createRoute("b.test", [])]);
  expect((await get("http://a.test/")).status).toBe(404);
  await expect(get("https://b.test/")).rejects.toThrow(/unrecognized name|handshake failure/);
  expect([getWorkerPid(), warnings]).toEqual([pid, []]);
});

test("reloads to remove thousands of URLs, but not to remove a few URLs from a large map", async () => {
  const { apply, get, getWorkerPid, warnings } = createProxy();
  const shop = createRoute("shop.test", [await startTask("shop")]);
  const hosts = Array.from({ length: 100 }, (_, index) => `big${index}.test`);
  const large = Array.from({ length: 50 }, (_, index) => createRoute("big0.test", [], { hosts, path: `/p${index}` }));
  await apply([shop, ...large]);
  const pid = getWorkerPid();
  await apply([shop, ...large.slice(1)]);
  expect(getWorkerPid()).toBe(pid);
  await apply([shop]);
  expect(getWorkerPid()).not.toBe(pid);
  const [kept, removed] = [await get("http://shop.test/"), await get("http://big0.test/p1")];
  expect([kept.body, removed.status, warnings]).toEqual(["shop /", 404, []]);
});

test("takes control of a running HAProxy after skeind restarts, and restarts HAProxy if it has died", async () => {
  const { apply, get, getWorkerPid, options } = createProxy();
  const [old, replacement] = [await startTask("old"), await startTask("new")];
  await apply([createRoute("shop.test", [old])]);
  const pid = getWorkerPid();
  const restarted = new IngressProxy(options);
  const state = { ...empty, routes: [createRoute("shop.test", [replacement])] };
  await restarted.apply(state);
  expect([(await get("http://shop.test/")).body, getWorkerPid()]).toEqual(["new /", pid]);
  process.kill(pid, "SIGKILL");
  await expect.poll(() => restarted.isHealthy()).toBe(false);
  await restarted.apply(state);
  expect((await get("http://shop.test/")).body).toBe("new /");
});

test("keeps WebSockets open and serves every request while changes to other routes force reloads", async () => {
  const { apply, get, getWorkerPid, address, options } = createProxy();
  const task = await startTask("chat");
  new WebSocketServer({ server: task.server }).on("connection", (socket) =>
    socket.on("message", (data) => socket.send(data)),
  );
  const chat = createRoute("chat.test", [task]);
  await apply([chat]);
  const socket = new WebSocket(`ws://${address}:${options.httpPort}/`, { headers: { host: "chat.test" } });
  onTestFinished(() => socket.terminate());
  await once(socket, "open");
  const statuses = new Set();
  let isDone = false;
  const clients = Array.from({ length: 4 }, async () => {
    while (!isDone) statuses.add(await get("http://chat.test/").then(({ status }) => status, String));
  });
  const pids = new Set();
  for (let reload = 0; reload < 5; reload += 1) {
    await apply([createRoute("other.test", [task], { errorPage: `back at ${reload}` }), chat]);
    pids.add(getWorkerPid());
  }
  isDone = true;
  await Promise.all(clients);
  socket.send("still here");
  expect([String((await once(socket, "message"))[0]), pids.size, [...statuses]]).toEqual(["still here", 5, [200]]);
});

test.each([
  ["without a reload", {}],
  ["across a reload", { isSticky: true }],
])("reports a removed task as busy until its last request has finished (%s)", async (_, change) => {
  const { apply, get, proxy } = createProxy();
  const { task, arrived } = await startSlowTask();
  await apply([createRoute("shop.test", [task])]);
  const response = get("http://shop.test/");
  const release = await arrived;
  await apply([createRoute("shop.test", [await startTask("new")], change)]);
  await expect.poll(() => proxy.listBusyAddresses()).toEqual(new Set([task.address]));
  release();
  await expect.poll(() => proxy.listBusyAddresses()).toEqual(new Set());
  expect((await response).body).toBe("slow");
});

test("keeps a request waiting while the only replica restarts, but not when the service is scaled to zero", async () => {
  const { apply, get, proxy } = createProxy();
  await apply([createRoute("shop.test", [], { replicas: 1 }), createRoute("off.test", [])]);
  const response = get("http://shop.test/", { method: "POST" });
  expect((await get("http://off.test/")).status).toBe(503);
  await expect.poll(async () => (await proxy.getStatistics()).get("off.test").responses5xx).toBe(1);
  await apply([createRoute("shop.test", [await startTask("back")]), createRoute("off.test", [])]);
  expect((await response).body).toBe("back /");
});

test("retries a failed request on another task, unless it is a POST request that was already sent", async () => {
  const { apply, get } = createProxy();
  const methods = [];
  const crashing = await startTask("", (request) => {
    methods.push(request.method);
    request.socket.destroy();
  });
  const healthy = await startTask("healthy");
  await apply([
    createRoute("a.test", [crashing, { address: healthy.address, port: 2 }, healthy]),
    createRoute("b.test", [crashing]),
  ]);
  for (let count = 0; count < 6; count += 1) expect((await get("http://a.test/")).body).toBe("healthy /");
  expect(methods).toContain("GET");
  expect((await get("http://b.test/", { method: "POST" })).status).toBe(502);
  expect(methods.filter((method) => method === "POST")).toHaveLength(1);
});

test("counts requests across reloads and logs them by route", async () => {
  const { apply, get, proxy } = createProxy();
  const task = await startTask("", (request, response) => response.writeHead(Number(request.url.slice(1, 4))).end());
  const shop = createRoute("shop.test", [task]);
  await apply([shop]);
  for (const status of [200, 500]) await get(`http://shop.test/${status}`);
  await apply([createRoute("other.test", [task], { isSticky: true }), shop]);
  await get("http://shop.test/404?token=secret");
  await expect
    .poll(async () => (await proxy.getStatistics()).get("shop.test"))
    .toMatchObject({ requests: 3, responses4xx: 1, responses5xx: 1 });
  await expect
    .poll(() => proxy.getAccessLog())
    .toMatchObject([
      { routeId: "shop.test", status: 200 },
      { routeId: "shop.test", status: 500 },
      {
        routeId: "shop.test",
        client: "127.0.0.1",
        status: 404,
        method: "GET",
        url: "shop.test/404",
        taskAddress: task.address,
      },
    ]);
});

test("keeps its counters when HAProxy is killed", async () => {
  const { apply, get, getWorkerPid, proxy } = createProxy();
  const routes = [createRoute("shop.test", [await startTask("shop")])];
  const countRequests = async () => (await proxy.getStatistics()).get("shop.test").requests;
  await apply(routes);
  await get("http://shop.test/");
  await expect.poll(countRequests).toBe(1);
  process.kill(getWorkerPid(), "SIGKILL");
  await apply(routes);
  await get("http://shop.test/");
  await expect.poll(countRequests).toBe(2);
});

test("serves the new routes after skeind was killed during a reload", async () => {
  const { apply, get, options, proxy } = createProxy();
  const [a, b] = [createRoute("a.test", [await startTask("a")]), createRoute("b.test", [await startTask("b")])];
  await apply([a, b]);
  // This call succeeds only once the HAProxy master is ready to handle signals.
  await expect.poll(() => proxy.listBusyAddresses()).toEqual(new Set());
  rmSync(`${options.directory}/applied.json`);
  process.kill(Number(readFileSync(`${options.directory}/run/haproxy.pid`, "utf8")), "SIGUSR2");
  const restarted = new IngressProxy(options);
  await restarted.apply({ ...empty, routes: [b] });
  expect([(await get("http://a.test/")).status, (await get("http://b.test/")).body]).toEqual([404, "b /"]);
  expect(await restarted.isHealthy()).toBe(true);
});

test("explains the fix when HAProxy is missing or outdated", async () => {
  const { options } = createProxy();
  const binary = `${dirname(options.directory)}/haproxy`;
  const apply = () => new IngressProxy({ ...options, binary }).apply({ ...empty, routes: [createRoute("a.test", [])] });
  await expect(apply()).rejects.toThrow("install the package haproxy");
  writeFileSync(binary, '#!/bin/sh\n[ "$1" = -v ] && echo "HA-Proxy version 2.2.9-2"\n', { mode: 0o755 });
  await expect(apply()).rejects.toThrow("version 2.2 is too old; install 2.6 or later");
});

test("does not share its ports with another HAProxy that runs as the same user", async () => {
  const [first, second] = [createProxy(), createProxy()];
  const routes = [createRoute("shop.test", [])];
  await first.apply(routes);
  const rival = new IngressProxy({ ...second.options, addresses: [first.address] });
  await expect(rival.apply({ ...empty, routes })).rejects.toThrow("Address already in use");
});

test("reports that a port is in use, and starts HAProxy once the port is free", async () => {
  const { apply, get, address, options } = createProxy();
  const server = createServer();
  await once(server.listen(options.httpPort, address), "listening");
  const routes = [createRoute("shop.test", [await startTask("shop")])];
  await expect(apply(routes)).rejects.toThrow(/failed to start HAProxy: .*Address already in use/);
  await once(server.close(), "close");
  await apply(routes);
  expect((await get("http://shop.test/")).status).toBe(200);
});

test("does not let requests for a rejected route fall through to a route with a shorter prefix", async () => {
  const { options, get } = createProxy();
  const binary = `${dirname(options.directory)}/haproxy`;
  const script = `#!/bin/sh\ngrep -qs refused.test "$2" && exit 1\nexec ${options.binary} "$@"\n`;
  writeFileSync(binary, script, { mode: 0o755 });
  const tasks = [await startTask("shop")];
  const routes = [
    createRoute("shop.test", tasks),
    createRoute("shop.test", tasks, { id: "invalid", path: "/invalid", users: ["ops:$apr1$salt$hash"] }),
    createRoute("shop.test", tasks, { id: "refused", path: "/refused", redirectTo: "refused.test" }),
  ];
  const proxy = new IngressProxy({ ...options, binary });
  // The first call starts HAProxy, and the second call updates it at runtime.
  for (let call = 0; call < 2; call += 1) {
    expect((await proxy.apply({ ...empty, routes })).map(({ id }) => id)).toEqual(["invalid", "refused"]);
    const responses = await Promise.all(["/", "/invalid", "/refused"].map((path) => get(`http://shop.test${path}`)));
    expect(responses.map(({ status }) => status)).toEqual([200, 503, 503]);
  }
});

test("adds, changes and removes an allow list without a reload, and preserves the list across a reload", async () => {
  const { apply, get, getWorkerPid, warnings } = createProxy();
  const tasks = [await startTask("web")];
  const other = createRoute("other.test", tasks);
  await apply([other]);
  const pid = getWorkerPid();
  const getStatus = async (allow: string[] | undefined, otherOptions = {}) => {
    await apply([{ ...other, ...otherOptions }, createRoute("shop.test", tasks, allow && { allow })]);
    return (await get("http://shop.test/")).status;
  };
  expect(await getStatus(["192.0.2.0/24"])).toBe(403);
  expect(await getStatus(["192.0.2.0/24", "127.0.0.0/8", "2001:db8::/32"])).toBe(200);
  expect(await getStatus([])).toBe(403);
  expect(await getStatus(undefined)).toBe(200);
  expect(await getStatus(["2001:db8::/32"])).toBe(403);
  expect([(await get("http://other.test/")).status, getWorkerPid(), warnings]).toEqual([200, pid, []]);
  expect(await getStatus(["2001:db8::/32"], { isSticky: true })).toBe(403);
  expect(getWorkerPid()).not.toBe(pid);
});

test("keeps requests waiting when a crashed replica is removed from the route", async () => {
  const { apply, get } = createProxy();
  const healthy = await startTask("back");
  const crashed = { address: healthy.address, port: 2 };
  const responses = [];
  // Limit the duration of the loop on a slow machine, because the proxy keeps a request waiting for at most ten
  // seconds.
  const deadline = AbortSignal.timeout(3_000);
  for (let round = 0; round < 15 && !deadline.aborted; round += 1) {
    await apply([createRoute("shop.test", [crashed])]);
    let isRemoved = false;
    const removal = apply([createRoute("shop.test", [], { replicas: 1 })]).then(() => {
      isRemoved = true;
    });
    for (let sent = 0; !isRemoved && sent < 100; sent += 1) {
      responses.push(get("http://shop.test/").then(({ status }) => status));
      await setImmediate();
    }
    await removal;
  }
  await apply([createRoute("shop.test", [healthy])]);
  expect(new Set(await Promise.all(responses))).toEqual(new Set([200]));
});

test.each([
  ["two tasks refuse connections", (address) => [2, 3].map((port) => ({ address, port }))],
  // The kernel rejects a TCP connection to a multicast address at once, as it does for a blackhole route.
  ["the only task has no route", () => [{ address: "224.0.0.1", port: 80 }]],
])("keeps a request waiting, and reports the tasks as unreachable, when %s", async (_, listCrashed) => {
  const { apply, get, proxy } = createProxy();
  const healthy = await startTask("back");
  const crashed = listCrashed(healthy.address);
  await apply([createRoute("shop.test", crashed)]);
  const response = get("http://shop.test/", { method: "POST" });
  await expect
    .poll(() => proxy.getTaskTraffic("shop.test"))
    .toMatchObject(crashed.map(() => ({ isUnreachable: true, responses: 0 })));
  await apply([createRoute("shop.test", [healthy])]);
  expect((await response).body).toBe("back /");
});

test("sends requests to a task again when its port accepts connections", async () => {
  const { apply, get, proxy } = createProxy();
  const task = await startTask("back");
  await once(task.server.close(), "close");
  await apply([createRoute("shop.test", [task])]);
  const response = get("http://shop.test/");
  await expect.poll(() => proxy.getTaskTraffic("shop.test")).toMatchObject([{ isUnreachable: true }]);
  task.server.listen(task.port, task.address);
  expect((await response).body).toBe("back /");
  await expect
    .poll(() => proxy.getTaskTraffic("shop.test"))
    .toMatchObject([{ address: task.address, responses: 1, isUnreachable: false }]);
});

test("counts complete responses and upgrades as a task's responses, but not interim or truncated responses", async () => {
  const { apply, get, proxy, address, options } = createProxy();
  const task = await startTask("", ({ url, socket }, response) => {
    if (url === "/truncated") socket.end("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf");
    else if (url === "/interim") socket.end("HTTP/1.1 103 Early Hints\r\n\r\n");
    else response.writeEarlyHints({ link: "</a>; rel=preload" }, () => response.end());
  });
  new WebSocketServer({ server: task.server });
  await apply([createRoute("shop.test", [task])]);
  const socket = new WebSocket(`ws://${address}:${options.httpPort}/`, { headers: { host: "shop.test" } });
  await once(socket, "open");
  socket.close();
  for (const path of ["a", "b"]) await get(`http://shop.test/${path}`);
  const readCounters = () => proxy.getTaskTraffic("shop.test");
  await expect.poll(readCounters).toMatchObject([{ attempts: 3, responses: 3, active: 0 }]);
  for (const path of ["truncated", "interim"])
    await get(`http://shop.test/${path}`, { method: "POST" }).catch(() => undefined);
  await expect.poll(readCounters).toMatchObject([{ attempts: 5, active: 0 }]);
  await expect.poll(async () => (await readCounters())[0].responses).toBeLessThanOrEqual(3);
});

test("counts event streams and WebSockets as streams, and an unfinished chunked body as active or cancelled", async () => {
  const { apply, proxy, address, options } = createProxy();
  const task = await startTask("", ({ url }, response) =>
    response.writeHead(200, url === "/events" ? { "content-type": "text/event-stream" } : {}).write("half"),
  );
  new WebSocketServer({ server: task.server });
  await apply([createRoute("shop.test", [task])]);
  const headers = { host: "shop.test" };
  const socket = new WebSocket(`ws://${address}:${options.httpPort}/`, { headers });
  await once(
    socket.on("error", () => undefined),
    "open",
  );
  const open = async (path: string) => {
    const outgoing = request({ host: address, port: options.httpPort, path, headers, agent: false }).end();
    await once(
      outgoing.on("error", () => undefined),
      "response",
    );
    return outgoing;
  };
  const [, unfinished] = [await open("/events"), await open("/unfinished")];
  const readCounters = () => proxy.getTaskTraffic("shop.test");
  await expect.poll(readCounters).toMatchObject([{ responses: 3, streams: 2, downloads: 1, active: 3, cancelled: 0 }]);
  unfinished.destroy();
  await expect.poll(readCounters).toMatchObject([{ responses: 3, streams: 2, active: 2, cancelled: 1 }]);
});

test("aborts only the requests to the given tasks, even if they were opened before a reload", async () => {
  const { apply, get, proxy } = createProxy();
  const [lost, slow] = [await startSlowTask(), await startSlowTask()];
  await apply([createRoute("a.test", [lost.task]), createRoute("b.test", [slow.task])]);
  const responses = Promise.all([get("http://a.test/", { method: "POST" }), get("http://b.test/")]);
  const [, release] = await Promise.all([lost.arrived, slow.arrived]);
  // The new worker assigns the backends to the routes in the opposite order.
  await apply([
    createRoute("b.test", [slow.task], { isSticky: true }),
    createRoute("a.test", [await startTask("new")]),
  ]);
  await expect.poll(() => proxy.abortRequests(new Set([lost.task.address]))).toBeUndefined();
  await expect.poll(() => proxy.listBusyAddresses()).toEqual(new Set([slow.task.address]));
  release();
  expect((await responses).map(({ status }) => status)).toEqual([502, 200]);
});
