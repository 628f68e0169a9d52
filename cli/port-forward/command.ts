import { once } from "node:events";
import { type AddressInfo, createServer, isIP, type Server, type Socket } from "node:net";
import { CliError } from "../../client/error.ts";
import { type Context, command } from "../command.ts";
import { stringFlag, uintFlag } from "../flag.ts";
import { openTunnel } from "./tunnel.ts";

interface PortMapping {
  readonly local: number;
  readonly remote: number;
}

export const portForward = command({
  usage: "port-forward [OPTIONS] SERVICE [LOCAL_PORT:]PORT...",
  summary: "Forward local ports to a service",
  about:
    "Listen on local TCP ports, and forward each connection to a running task of the service. The service needs no published " +
    "port. Use 0 as the local port to select any free port. This command requires the deploy role. Press Ctrl-C to stop forwarding.",
  examples: [
    ["skein port-forward db 5432", "Reach the database at 127.0.0.1:5432"],
    ["skein port-forward --replica 2 web 8080:80", "Reach port 80 of the second replica at 127.0.0.1:8080"],
  ],
  flags: {
    address: stringFlag("Local IP address to listen on (default 127.0.0.1)"),
    replica: uintFlag("Number of the replica to connect to (default: the first running replica)"),
  },
  arguments: { min: 2 },
  run: async (context, { address = "127.0.0.1", replica }, [service = "", ...ports]) => {
    const { terminal, signal } = context;
    const mappings = ports.map(parsePortMapping);
    if (isIP(address) === 0)
      throw new CliError(`invalid argument "${address}" for "--address" flag: must be an IP address`, 125);
    const path = `/skein/v1/services/${encodeURIComponent(service)}/port-forward` as const;
    const getQuery = (port: number) => ({
      port: String(port),
      ...(replica !== undefined && { replica: String(replica) }),
    });
    for (const { remote } of mappings) await checkAccess(context, path, getQuery(remote));
    if (!/^(?:127\.|::1$)/.test(address))
      terminal.warn(
        `WARNING: every client that can reach ${address} can connect to ${service} without authentication\n`,
      );
    const servers: Server[] = [];
    const clients = new Set<Socket>();
    try {
      for (const { local, remote } of mappings) {
        const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
          clients.add(client.once("close", () => clients.delete(client)));
          void forwardConnection(context, client, `${path}?${new URLSearchParams(getQuery(remote))}`);
        });
        servers.push(server);
        const port = await listen(server, address, { local, remote });
        server.on("error", (error) => terminal.warn(`failed to accept a connection: ${error.message}\n`));
        terminal.printLine(
          `Forwarding ${address.includes(":") ? `[${address}]` : address}:${port} to ${service}:${remote}`,
        );
      }
      if (!signal.aborted) await once(signal, "abort");
      return 0;
    } finally {
      for (const server of servers) server.close();
      for (const client of clients) client.destroy();
    }
  },
});

function parsePortMapping(text: string): PortMapping {
  const [, local, remote] = /^(?:(\d+):)?([1-9]\d*)(?:\/tcp)?$/.exec(text) ?? [];
  const mapping = { local: Number(local ?? remote), remote: Number(remote) };
  if (mapping.local <= 65_535 && mapping.remote <= 65_535) return mapping;
  throw new CliError(
    `invalid port "${text}": expected a TCP port as PORT or LOCAL_PORT:PORT, such as 5432 or 8080:80`,
    125,
  );
}

async function checkAccess({ api }: Context, path: string, query: Readonly<Record<string, string>>): Promise<void> {
  await api.post(path, { query });
}

async function listen(server: Server, host: string, { local, remote }: PortMapping): Promise<number> {
  try {
    await once(server.listen(local, host), "listening");
    return (server.address() as AddressInfo).port; // The server listens on a TCP port, so its address is not a path.
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new CliError(
      `failed to open local port ${local} (${reason}): specify another port, or 0:${remote} for any free port`,
    );
  }
}

/**
 * Forwards one client connection. A failure closes only this connection. Each new connection selects a task and a
 * manager again.
 */
async function forwardConnection({ api, terminal }: Context, client: Socket, url: string): Promise<void> {
  const closeController = new AbortController();
  const abort = (): void => closeController.abort();
  client.on("error", () => undefined).once("close", abort);
  try {
    const tunnel = await openTunnel(api, url, closeController.signal);
    client.off("close", abort).once("close", (hadError) => {
      // Keep the tunnel open if the client closed normally, because the tunnel may still have data to send.
      if (hadError || !client.readableEnded || !tunnel.readableEnded) tunnel.destroy();
    });
    tunnel.on("error", (error) => {
      terminal.warn(`lost a forwarded connection: ${error.message}\n`);
      client.destroy();
    });
    client.pipe(tunnel).pipe(client);
  } catch (error) {
    if (!closeController.signal.aborted) terminal.warn(`${error instanceof Error ? error.message : String(error)}\n`);
    client.destroy();
  }
}
