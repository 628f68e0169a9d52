import { connect, type Socket } from "node:net";
import { afterEach, beforeEach, expect, test } from "vitest";
import { RemoteEndpoint, sha256 } from "./test/remote-endpoint.ts";

/*
 * These tests check that socket errors are handled. An unhandled socket error would crash the daemon, or in this case
 * the vitest run.
 */

let endpoint: RemoteEndpoint;
beforeEach(async () => {
  endpoint = await RemoteEndpoint.start();
});
afterEach(() => endpoint.stop());

test.each([
  ["whose grant is being looked up", "skein_1"],
  ["that is being rejected", "skein_2"],
])("keeps running when a client %s resets its connection", async (_, token) => {
  const port = await endpoint.listen();
  endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") });
  const { promise: known, resolve: finishLookup } = Promise.withResolvers<void>();
  const lookupStarted = new Promise<void>((resolve) => {
    endpoint.node.access = async () => {
      resolve();
      await known;
      return { kind: "leader", manager: endpoint.base.manager };
    };
  });
  const served = new Promise<Socket>((resolve) => {
    for (const server of endpoint.servers) server.once("connection", resolve);
  });
  const socket = connect({ host: "127.0.0.1", port });
  const upgrade = "Connection: Upgrade\r\nUpgrade: tcp\r\n";
  socket.write(`POST /exec/e1/start HTTP/1.1\r\nHost: localhost\r\n${upgrade}Authorization: Bearer ${token}\r\n\r\n`);
  await lookupStarted;
  const connection = await served;
  const closed = new Promise((resolve) => connection.once("close", resolve));
  socket.resetAndDestroy();
  await closed;
  finishLookup();
  expect(endpoint.base.engine.requests).toEqual([]);
});
