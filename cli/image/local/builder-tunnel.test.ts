import { once } from "node:events";
import { createServer, get } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../../raft/test/free-port.ts";
import { TestSshServer } from "../../ssh/test/server.ts";
import { openBuilderTunnel } from "./builder-tunnel.ts";
import { PartialExportError } from "./exported-image.ts";

async function openTunnel(settings: readonly string[]) {
  const sshd = new TestSshServer();
  const createNamedServer = (name: string) => createServer((_, response) => response.end(name));
  const [engine, receiver] = [createNamedServer("engine"), createNamedServer("receiver")];
  onTestFinished(() => {
    for (const server of [engine, receiver]) server.close().closeAllConnections();
    return sshd.stop();
  });
  await sshd.start(settings);
  const socket = `${sshd.directory}/engine.sock`;
  await Promise.all([once(engine.listen(socket), "listening"), once(receiver.listen(0, "127.0.0.1"), "listening")]);
  const { port } = receiver.address() as AddressInfo; // The cast is safe for a TCP server.
  const addresses = { receiver: `127.0.0.1:${port}`, builder: `127.0.0.1:${await freePort()}` };
  return { sshd, link: await openBuilderTunnel(`ssh://builder${socket}`, addresses, sshd.environment) };
}

test("links the builder's engine and the receiver in both directions until it is closed", async () => {
  const { sshd, link } = await openTunnel([]);
  const [response] = await once(get({ socketPath: link.socket }), "response");
  expect((await response.toArray()).join("")).toBe("engine");
  expect(await (await fetch(`http://${link.registryAddress}/`)).text()).toBe("receiver");
  await link.close?.();
  expect(sshd.listClients()).toEqual([]);
});

test.each(["AllowTcpForwarding no", "ForceCommand head -n 1 >/dev/null"])("fails if sshd has %s", async (setting) => {
  await expect(openTunnel([setting])).rejects.toThrow(PartialExportError);
});
