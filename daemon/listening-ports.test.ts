import { once } from "node:events";
import { connect, createServer, type Server } from "node:net";
import { expect, test } from "vitest";
import { listeningPorts } from "./listening-ports.ts";

test.each(["0.0.0.0", "::"])("a process that listens on all addresses, as %s, is found", async (address) => {
  const server = createServer();
  const port = await listenFrom(server, address, 21_000);
  try {
    expect(await listeningPorts()).toContain(port);
    expect(await listeningPorts(() => undefined), "on a kernel without tcp_diag").toContain(port);
  } finally {
    server.close();
  }
});

test("one that listens on some address only is not, and neither are connections", async () => {
  const server = createServer();
  const port = await listenFrom(server, "127.0.0.1", 22_000);
  const client = connect({ port, host: "127.0.0.1", localPort: port + 1_000 });
  try {
    await once(client, "connect");
    const found = [...(await listeningPorts()), ...(await listeningPorts(() => undefined))];
    expect(found).not.toContain(port);
    expect(found).not.toContain(port + 1_000);
  } finally {
    client.destroy();
    server.close();
  }
});

/** Listens on the first free port from `port` on. */
async function listenFrom(server: Server, address: string, port: number): Promise<number> {
  try {
    await once(server.listen(port, address), "listening");
    return port;
  } catch {
    return await listenFrom(server, address, port + 1);
  }
}
