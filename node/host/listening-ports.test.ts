import { once } from "node:events";
import { connect, createServer, type Server } from "node:net";
import { expect, test } from "vitest";
import { freePort } from "../../raft/test/free-port.ts";
import { listListeningPorts } from "./listening-ports.ts";

test.each(["0.0.0.0", "::"])("lists a port that a process has bound to the wildcard address %s", async (address) => {
  const server = createServer();
  const port = await listen(server, address);
  try {
    expect(await listListeningPorts()).toContain(port);
    expect(await listListeningPorts(() => undefined), "on a kernel without tcp_diag").toContain(port);
  } finally {
    server.close();
  }
});

test("ignores established connections and ports bound to a specific address", async () => {
  const server = createServer();
  const port = await listen(server, "127.0.0.1");
  const localPort = await freePort();
  const client = connect({ port, host: "127.0.0.1", localPort });
  try {
    await once(client, "connect");
    const found = [...(await listListeningPorts()), ...(await listListeningPorts(() => undefined))];
    expect(found).not.toContain(port);
    expect(found).not.toContain(localPort);
  } finally {
    client.destroy();
    server.close();
  }
});

async function listen(server: Server, address: string): Promise<number> {
  const port = await freePort();
  await once(server.listen(port, address), "listening");
  return port;
}
