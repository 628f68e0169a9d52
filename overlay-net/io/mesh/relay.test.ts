import { randomBytes } from "node:crypto";
import { createSocket, type Socket as UdpSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { buffer, text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { RelayedPort } from "../../mesh/relayed-ports.ts";
import { kernelHasIpv6 } from "../host/ipv6-forwarding.ts";
import { listHostAddresses6 } from "./ipv6-router.ts";
import { Relay } from "./relay.ts";

type Backend = RelayedPort["backends"][number];

async function startTcpTask(serve: (socket: Socket) => void, address = "127.0.0.1"): Promise<Backend> {
  const server = createServer({ allowHalfOpen: true }, (socket) => serve(socket.on("error", () => {})));
  await once(server.listen(0, address), "listening");
  onTestFinished(() => void server.close());
  return { taskId: asId("task"), address, port: (server.address() as AddressInfo).port };
}

async function startUdpTask(name: string): Promise<Backend> {
  const socket = createSocket("udp4", (_, from) => socket.send(`${name} ${from.port}`, from.port, from.address));
  await once(socket.bind(0, "127.0.0.1"), "listening");
  onTestFinished(() => void socket.close());
  return { taskId: asId(name), ...socket.address() };
}

/**
 * Starts a relay with a limit of two clients. The relay listens on ::1, and uses the same port number as the first
 * backend.
 */
async function startRelay(backends: readonly Backend[], overrides: Partial<RelayedPort> = {}) {
  const relay = new Relay(2);
  onTestFinished(() => relay.close());
  const port: RelayedPort = {
    address: "::1",
    protocol: "tcp",
    publishedPort: backends[0]?.port ?? 0,
    backends,
    ...overrides,
  };
  await relay.set([port]);
  return { relay, port, dial: () => connect(port.publishedPort, "::1") };
}

describe.runIf(kernelHasIpv6() && listHostAddresses6().includes("::1"))("IPv6 relay", () => {
  test("forwards all data in both directions, even after the client half-closes", async () => {
    const { dial } = await startRelay([await startTcpTask((socket) => socket.pipe(socket))]);
    const sent = randomBytes(8_000_000);
    expect((await buffer(dial().end(sent))).equals(sent)).toBe(true);
  });

  test("propagates a connection reset", async () => {
    const { dial } = await startRelay([
      await startTcpTask((socket) => socket.once("data", () => socket.resetAndDestroy())),
    ]);
    const client = dial();
    client.write("?");
    await expect(text(client)).rejects.toThrow("ECONNRESET");
  });

  test("resets the connections to a former primary", async () => {
    const task = await startTcpTask((socket) => socket.write("hello"));
    const { dial, relay, port } = await startRelay([task], { secondaries: [] });
    const client = dial();
    await once(client, "data");
    const failure = once(client, "error");
    await relay.set([{ ...port, backends: [{ ...task, address: "127.0.0.2" }], secondaries: [task] }]);
    expect(await failure).toMatchObject([{ code: "ECONNRESET" }]);
  });

  test("rejects clients over the connection limit", async () => {
    const { dial, relay } = await startRelay([await startTcpTask((socket) => socket.pipe(socket).write("hello"))]);
    const [first, second] = [dial(), dial()];
    await Promise.all([once(first, "data"), once(second, "data")]);
    await expect(text(dial())).rejects.toThrow("ECONNRESET");
    await relay.set([]);
    await expect(text(dial())).rejects.toThrow("ECONNREFUSED");
    for (const client of [first, second]) expect(await text(client.end("still here"))).toBe("still here");
  });

  test("sends a sticky client to the same task every time", async () => {
    const tasks = await Promise.all(
      ["127.0.0.1", "127.0.0.2"].map((address) => startTcpTask((socket) => socket.resume().end(address), address)),
    );
    const { dial, relay, port } = await startRelay(tasks);
    const countResponders = async (): Promise<number> => {
      const seen = new Set<string>();
      for (let count = 0; count < 40; count += 1) seen.add(await text(dial().end()));
      return seen.size;
    };
    expect(await countResponders()).toBe(2);
    await relay.set([{ ...port, isSticky: true }]);
    expect(await countResponders()).toBe(1);
  });

  test("opens the remaining ports and reports an error when one port is in use", async () => {
    const { dial, relay, port } = await startRelay([await startTcpTask((socket) => socket.end("hello"))]);
    const taken = await startTcpTask(() => {}, "::1");
    await relay.set([]);
    await expect(relay.set([{ ...port, publishedPort: taken.port }, port])).rejects.toThrow("EADDRINUSE");
    expect(await text(dial())).toBe("hello");
  });

  test("keeps a UDP flow open until its task is removed", async () => {
    const { relay, port } = await startRelay([await startUdpTask("a")], { protocol: "udp" });
    const open = (): UdpSocket => {
      const socket = createSocket("udp6");
      onTestFinished(() => void socket.close());
      return socket;
    };
    const sendProbe = async (socket: UdpSocket): Promise<string> => {
      socket.send("?", port.publishedPort, "::1");
      return String((await once(socket, "message"))[0]);
    };
    const client = open();
    const first = await sendProbe(client);
    for (let count = 0; count < 4; count += 1) {
      expect(await sendProbe(open())).not.toBe(first);
      expect(await sendProbe(client)).toBe(first);
    }
    await relay.set([{ ...port, backends: [await startUdpTask("b")] }]);
    expect(await sendProbe(client)).toMatch(/^b /);
  });
});
