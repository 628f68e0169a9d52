import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { listTcpListeners } from "./listeners.ts";

async function listen(address: string, ipv6Only = false): Promise<number> {
  const server = createServer().listen({ port: 0, host: address, ipv6Only });
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}

test.each([
  ["0.0.0.0", "all"],
  ["::", "all"],
  ["127.0.0.1", "loopback"],
  ["::1", "loopback"],
  ["::ffff:127.0.0.1", "loopback"],
])("classifies a listening socket by its bind address (%s: %s)", async (address, on) => {
  const port = await listen(address);
  expect(listTcpListeners()).toContainEqual(
    expect.objectContaining({ port, on, address: address.replace("::ffff:", "") }),
  );
});

test.each([true, false])("reports whether a socket refuses IPv4 connections (%s)", async (isIpv6Only) => {
  const port = await listen("::", isIpv6Only);
  expect(listTcpListeners()).toContainEqual({ port, on: "all", address: "::", isIpv6Only });
});

test("returns all listeners from a multi-packet dump and excludes established connections", async () => {
  const ports = await Promise.all(Array.from({ length: 400 }, () => listen("127.0.0.1")));
  const client = connect(ports[0], "127.0.0.1");
  onTestFinished(() => void client.destroy());
  await once(client, "connect");
  const found = listTcpListeners()?.map(({ port }) => port);
  expect(found).toEqual(expect.arrayContaining(ports));
  expect(found).not.toContain(client.localPort);
});

test("returns undefined for a namespace that no longer exists", () => {
  expect(listTcpListeners("/proc/0/ns/net")).toBeUndefined();
});
