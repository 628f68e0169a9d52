import { connect, createServer, type Socket } from "node:net";
import { getServerName } from "./certificate.ts";

interface ProxiedConnection {
  readonly near: Socket;
  readonly far: Socket;
  /** The name of the connecting member, parsed from the first bytes of the connection. */
  from: string;
}

/**
 * TCP proxies that simulate the network links of a cluster. Cutting a link keeps its connections open but stops all
 * traffic, like unplugging a cable, so both ends must detect the failure themselves.
 */
export class LinkProxies {
  readonly #connections = new Map<string, Set<ProxiedConnection>>();
  readonly #cut = new Set<string>();

  /** Starts a proxy for the member `name`, which listens on `target`. Returns the proxy's address. */
  async listen(name: string, target: string): Promise<string> {
    const [host, port] = target.split(":");
    const server = createServer((near) => {
      const far = connect({ host: host ?? "127.0.0.1", port: Number(port), noDelay: true });
      near.setNoDelay(true);
      this.#track(name, { near, far, from: "" });
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    server.unref();
    const bound = server.address();
    return `127.0.0.1:${typeof bound === "object" && bound !== null ? bound.port : 0}`;
  }

  /** Cuts all connections to and from a member. */
  cut(name: string): void {
    this.#cut.add(name);
    for (const [connection] of this.#connectionsOf(name)) pauseConnection(connection);
  }

  heal(name: string): void {
    this.#cut.delete(name);
    for (const [connection, to] of this.#connectionsOf(name))
      if (!this.#isCut(connection, to)) resumeConnection(connection);
  }

  #track(to: string, connection: ProxiedConnection): void {
    const connections = this.#connections.get(to) ?? new Set<ProxiedConnection>();
    this.#connections.set(to, connections.add(connection));
    const { near, far } = connection;
    near.once("data", (hello: Buffer) => {
      connection.from = parseCallerName(hello);
      if (this.#isCut(connection, to)) pauseConnection(connection);
    });
    for (const [source, destination] of [
      [near, far],
      [far, near],
    ] as const) {
      source.on("data", (bytes) => destination.write(bytes));
      source.on("close", () => {
        connections.delete(connection);
        destination.destroy();
      });
      // The "close" handler above closes the other side, so the error can be ignored.
      source.on("error", () => undefined);
    }
  }

  #isCut(connection: ProxiedConnection, to: string): boolean {
    return this.#cut.has(connection.from) || this.#cut.has(to);
  }

  *#connectionsOf(name: string): Generator<readonly [ProxiedConnection, string]> {
    for (const [to, connections] of this.#connections) {
      for (const connection of connections) if (to === name || connection.from === name) yield [connection, to];
    }
  }
}

export function memberName(id: number): string {
  return `member-${id}`;
}

/** Extracts the connecting member's name from the SNI in the TLS ClientHello (see `peerName` in member.ts). */
function parseCallerName(hello: Buffer): string {
  const suffix = getServerName("");
  const end = hello.indexOf(suffix);
  return end < 0 ? "" : (/[a-z0-9-]+$/.exec(hello.toString("latin1", 0, end))?.[0] ?? "");
}

function pauseConnection({ near, far }: ProxiedConnection): void {
  near.pause();
  far.pause();
}

function resumeConnection({ near, far }: ProxiedConnection): void {
  near.resume();
  far.resume();
}
