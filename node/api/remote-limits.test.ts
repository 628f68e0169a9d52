import { once } from "node:events";
import { connect, type Socket } from "node:net";
import tls from "node:tls";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { RemoteEndpoint, sha256 } from "./test/remote-endpoint.ts";

vi.mock(import("../../model/shared/limit.ts"), async (original) => {
  const { limits, ...rest } = await original();
  return { ...rest, limits: { ...limits, anonymousConnectionsMax: 3, connectionsPerCallerMax: 2 } };
});

let endpoint: RemoteEndpoint;
beforeEach(async () => {
  endpoint = await RemoteEndpoint.start();
});
afterEach(() => endpoint.stop());

async function sendRequest(socket: Socket, token: string): Promise<string> {
  socket.write(`GET /_ping HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${token}\r\n\r\n`);
  return String((await once(socket, "data"))[0]);
}

test.each([
  ["with TLS", {}],
  ["without", undefined],
])("closes idle connections to make room for new clients (%s)", async (_, settings) => {
  const port = await endpoint.listen(settings);
  endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") });
  const open = async (): Promise<Socket> => {
    const options = { host: "127.0.0.1", port, ca: endpoint.root.certificate };
    const socket = settings === undefined ? connect(options) : tls.connect(options);
    await once(socket, settings === undefined ? "connect" : "secureConnect");
    return socket.on("error", () => undefined);
  };
  const known = await open();
  expect(await sendRequest(known, "skein_1")).toContain("200 OK");
  const first = (await open()).resume();
  const closed = once(first, "close");
  // These connections never start the TLS handshake.
  const silent = Array.from({ length: 3 }, () => connect({ host: "127.0.0.1", port }).on("error", () => undefined));
  await closed;
  expect(await sendRequest(known, "skein_1")).toContain("200 OK");
  expect(await sendRequest(await open(), "skein_1")).toContain("200 OK");
  for (const socket of silent) socket.destroy();
});

test("limits connections per caller without affecting other callers", async () => {
  const port = await endpoint.listen();
  for (const token of ["skein_1", "skein_2"]) endpoint.grant(token, { kind: "token", digest: sha256(token) });
  const sockets = Array.from({ length: 4 }, () => connect({ host: "127.0.0.1", port }));
  // The cast is safe because the array has four sockets.
  const [first, second, third, fourth] = sockets as [Socket, Socket, Socket, Socket];
  for (const socket of [first, second, first]) expect(await sendRequest(socket, "skein_1")).toContain("200 OK");
  expect(await sendRequest(third, "skein_1")).toMatch(/503 .*connection list for skein_1 is full \(2\)/s);
  expect(await sendRequest(fourth, "skein_2")).toContain("200 OK");
  const freed = once(first.end(), "close");
  await freed;
  await vi.waitFor(
    async () => expect(await sendRequest(connect({ host: "127.0.0.1", port }), "skein_1")).toContain("200 OK"),
    60_000,
  );
});
