import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, connect, type Server } from "node:net";
import { tmpdir } from "node:os";
import { text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import { ManagerSelector, NodeForwarder } from "./failover.ts";
import { choosePorts, listen } from "./ports.ts";

const host = "127.0.0.1";
const getPort = (server: Server): number => (server.address() as AddressInfo).port;

async function listenInTest(port = 0): Promise<Server> {
  const server = await listen(host, { port });
  onTestFinished(() => void server.close());
  return server;
}

describe("ports", () => {
  test("prefers fixed ports only for the default lab", () => {
    expect(choosePorts("lab", {})).toEqual({ example: { port: 8080 }, dashboard: { port: 8081 } });
    expect(choosePorts("e2e", {})).toEqual({ example: { port: 0 }, dashboard: { port: 0 } });
  });

  test.each(["0", "65536", "http", "1e3"])("rejects the port %s", (port) => {
    expect(() => choosePorts("lab", { SKEIN_EXAMPLE_PORT: port })).toThrow(`invalid SKEIN_EXAMPLE_PORT "${port}"`);
  });

  test("replaces a busy default port, but not a busy port that the user has chosen", async () => {
    const busyPort = getPort(await listenInTest());
    expect(getPort(await listenInTest(busyPort))).not.toBe(busyPort);
    const { dashboard } = choosePorts("lab", { SKEIN_DASHBOARD_PORT: `${busyPort}` });
    await expect(listen(host, dashboard)).rejects.toThrow("in use. Set SKEIN_DASHBOARD_PORT to another port");
  });
});

test("forwards a half-closed connection to the next node when a node refuses it", async () => {
  const node = (await listenInTest()).on("connection", (socket) => {
    socket.allowHalfOpen = true;
    socket.pipe(socket);
  });
  // The node listens only on 127.0.0.1, so the same port of another loopback address is closed.
  const forwarder = new NodeForwarder(() => ["127.0.0.2", host].map((host) => ({ host, port: getPort(node) })));
  const front = (await listenInTest()).on("connection", (client) => void forwarder.forward(client));
  expect(await text(connect(getPort(front), host).end("hello"))).toBe("hello");
});

test("selects a manager that has a leader, or else any manager that responds", async () => {
  const directory = mkdtempSync(`${tmpdir()}/skein-gateway-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const withLeader = new Set(["m1", "m2", "m3"]);
  const servers = [...withLeader].map((name) =>
    createHttpServer((request, response) => {
      response.statusCode = request.url === "/nodes" && !withLeader.has(name) ? 503 : 200;
      response.end(`"${name}"`);
    }).listen(`${directory}/${name}`),
  );
  onTestFinished(() => {
    for (const server of servers) server.close();
  });
  await Promise.all(servers.map((server) => once(server, "listening")));
  const selector = new ManagerSelector(() => servers.map((_, index) => `${directory}/m${index + 1}`));
  const select = async (): Promise<string | undefined> => {
    await selector.check();
    return /"(.*)"$/.exec(await text(selector.connect().end("GET / HTTP/1.0\r\n\r\n")))?.[1];
  };
  const stream = selector.connect();
  expect(await select()).toBe("m1");
  expect(stream.destroyed).toBe(false);
  withLeader.delete("m1");
  expect(await select()).toBe("m2");
  expect(stream.destroyed).toBe(true);
  withLeader.clear();
  expect(await select()).toBe("m2");
  servers[1]?.close();
  expect(await select()).toBe("m1");
});
