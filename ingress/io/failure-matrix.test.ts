import { once } from "node:events";
import { createServer } from "node:http";
import { createServer as createHttp2Server } from "node:http2";
import { expect, onTestFinished, test } from "vitest";
import { WebSocketServer } from "ws";
import { clients } from "./test/clients.ts";
import { createCertificate, createProxy, createRoute, nextLoopbackAddress } from "./test/harness.ts";

/*
 * Sends one request for each combination of protocol, method, connection and failure, to a route with three tasks.
 * The table "Retries" in docs/guides/https.md describes these results.
 */

const host = "shop.test";
/** A task that does not read this body fails while the proxy is still sending it. */
const largeBody = Buffer.alloc(2 ** 20);
const requests = {
  GET: { method: "GET", isRepeatable: true },
  DELETE: { method: "DELETE", isRepeatable: true },
  POST: { method: "POST", body: Buffer.from("amount=10") },
  "large POST": { method: "POST", body: largeBody },
  "large PUT": { method: "PUT", body: largeBody },
};
const requestsByProtocol = {
  "HTTP/1.1": Object.keys(requests),
  "HTTP/2": Object.keys(requests),
  gRPC: ["POST", "large POST"],
  WebSocket: ["GET"],
};

const afterBody = (request, action) => void request.resume().on("end", action);
const failsTwice = [502, 502];

/**
 * `fail` is called for each delivery, or only for the first if `isOnce` is set. `repeatable` and `other` list the
 * logged status of each delivery. The client must get the last status. "ok" is 200, or 101 for a WebSocket.
 */
const failures = {
  refuses: {
    prepare: (tasks) => Promise.all(tasks.slice(1).map((task) => task.stop())),
    repeatable: ["ok"],
    other: ["ok"],
  },
  "closes before reading the body": {
    fail: ({ task }) => task.disconnect(),
    repeatable: failsTwice,
    other: [502],
  },
  "closes after reading": {
    fail: ({ request, task }) => afterBody(request, task.disconnect),
    repeatable: failsTwice,
    other: [502],
  },
  "crashes on every delivery": {
    fail: ({ request, task }) => afterBody(request, task.crash),
    repeatable: failsTwice,
    other: [502],
  },
  "crashes once": {
    isOnce: true,
    fail: ({ request, task }) => afterBody(request, task.crash),
    repeatable: [502, "ok"],
    other: [502],
  },
  "responds with 502": {
    fail: ({ request, respond }) => afterBody(request, () => respond(502)),
    repeatable: [502],
    other: [502],
  },
  "hangs until the client gives up": {
    fail: ({ request, client }) => afterBody(request, client.close),
    repeatable: [-1],
    other: [-1],
  },
  "is on a lost node": {
    isOnce: true,
    fail: ({ loseNode }) => loseNode(),
    repeatable: [502, "ok"],
    other: [502],
  },
};

/** Starts a task that passes each request to `handle`, together with a function that responds. */
async function startTask(address, protocol, handle) {
  const sockets = new Set();
  const sessions = [];
  const server = (protocol === "gRPC" ? createHttp2Server : createServer)((request, response) =>
    handle({ task, request, respond: (status) => response.writeHead(status).end() }),
  );
  server.on("connection", (socket) => sockets.add(socket.on("error", () => undefined)));
  server.on("session", (session) => sessions.push(session));
  server.on("upgrade", (request, socket, head) => {
    const respond = (status) =>
      status === 200
        ? new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, () => undefined)
        : socket.end(`HTTP/1.1 ${status} Error\r\nContent-Length: 0\r\n\r\n`);
    handle({ task, request, respond });
  });
  await once(server.listen(0, address), "listening");
  const task = {
    address,
    port: server.address().port,
    disconnect() {
      for (const socket of sockets) socket.destroy();
    },
    crash() {
      server.close();
      task.disconnect();
    },
    /** Closes the port and the idle connections. */
    async stop() {
      const closed = new Promise((resolve) => server.close(resolve));
      for (const session of sessions) session.close();
      await closed;
    },
  };
  return task;
}

async function runCell(harness, { protocol, request, isReused, failure, path }) {
  const { apply, proxy, address, options } = harness;
  const serve = (tasks) =>
    apply([createRoute(host, tasks, { isHttps: true, isHttp2: protocol === "gRPC" })], { certificates: [certificate] });
  const receivers = [];
  const handle = (delivery) => {
    const { request, task, respond } = delivery;
    const count = request.url === path ? receivers.push(task.address) : 0;
    if (count === 0 || failure.fail === undefined || (failure.isOnce && count > 1))
      return afterBody(request, () => respond(200));
    const loseNode = async () => {
      await serve(tasks.filter((other) => other !== task));
      await proxy.abortRequests(new Set([task.address]));
    };
    failing = failure.fail({ ...delivery, client, loseNode });
  };
  let failing = Promise.resolve();
  const tasks = await Promise.all(addresses.map((taskAddress) => startTask(taskAddress, protocol, handle)));
  await serve(tasks);
  const client = clients[protocol]({ origin: `${address}:${options.httpsPort}`, host, ca: certificate.pem });
  try {
    // These requests open the client's connection, and a connection from the proxy to every task.
    for (const _ of isReused ? tasks : []) expect(await client.send({ method: "POST", path: "/warm-up" })).toBe(200);
    await failure.prepare?.(tasks);
    const status = await client.send({ ...request, path });
    await failing;
    const readLog = async () => (await proxy.getAccessLog()).filter(({ url }) => url === host + path);
    const ok = protocol === "WebSocket" ? 101 : 200;
    const statuses = (request.isRepeatable ? failure.repeatable : failure.other).map((s) => (s === "ok" ? ok : s));
    if (statuses[0] === -1) expect(status, path).toBeTypeOf("string");
    else expect(status, path).toBe(statuses.at(-1));
    // A WebSocket is logged when both sides have closed it.
    if (status === 101) for (const task of tasks) task.disconnect();
    const deliveries = statuses.map((logged, index) => `${receivers[index]} ${logged}`).sort();
    const listDeliveries = async () => (await readLog()).map((entry) => `${entry.taskAddress} ${entry.status}`).sort();
    await expect.poll(listDeliveries, { message: path, interval: 5 }).toEqual(deliveries);
    for (const { status, cause } of await readLog())
      expect(cause !== undefined, `${path} ${cause}`).toBe(status === 502);
    expect(receivers, path).toHaveLength(statuses.length);
  } finally {
    client.close();
    for (const task of tasks) task.crash();
  }
}

const certificate = createCertificate(host);
const addresses = [nextLoopbackAddress(), nextLoopbackAddress(), nextLoopbackAddress()];

test.each(Object.keys(clients))(
  "limits the deliveries of a %s request, responds, and logs it when a task fails",
  async (protocol) => {
    const harness = createProxy();
    for (const [failureName, failure] of Object.entries(failures)) {
      for (const name of requestsByProtocol[protocol]) {
        for (const isReused of [false, true]) {
          const path = `/${name}/${isReused ? "reused" : "new"}/${failureName}`.replaceAll(" ", "-");
          await runCell(harness, { protocol, request: requests[name], isReused, failure, path });
        }
      }
    }
  },
  120_000,
);

test("responds and logs when a task crashes after refused connections have used up the retries", async () => {
  const { apply, proxy, address, options } = createProxy();
  const task = await startTask(addresses[0], "HTTP/1.1", ({ request }) => request.socket.destroy());
  onTestFinished(task.crash);
  const refusing = Array.from({ length: 12 }, (_, index) => ({ address: addresses[1], port: 2 + index }));
  // HAProxy decides the order of the attempts, so put the task at every position.
  const routes = refusing.map((_, index) =>
    createRoute(host, refusing.toSpliced(index, 0, task), { path: `/${index}` }),
  );
  await apply(routes, { certificates: [certificate] });
  const check = async ({ path }) => {
    const client = clients["HTTP/1.1"]({ origin: `${address}:${options.httpsPort}`, host, ca: certificate.pem });
    onTestFinished(client.close);
    // HAProxy 2 hides a failure only on a reused connection.
    expect(await client.send({ method: "GET", path: "/" })).toBe(404);
    expect([502, 503], path).toContain(await client.send({ method: "GET", path }));
  };
  await Promise.all(routes.map(check));
  const listUrls = async () => new Set((await proxy.getAccessLog()).map(({ url }) => url));
  await expect.poll(listUrls).toEqual(new Set(routes.map(({ path }) => host + path)));
});
