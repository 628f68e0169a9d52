import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";

/**
 * A TCP proxy in front of a manager. To simulate a power failure, the proxy can silently drop all data. It then still
 * accepts connections, and does not reset them.
 */
export class BlackholeProxy {
  /** The number of connections that were forwarded. */
  passed = 0;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #isDead = false;

  /** Forwards to the given "host:port". Without an address, the proxy drops all data from the start. */
  static async open(to?: string): Promise<BlackholeProxy> {
    const proxy = new BlackholeProxy(to);
    proxy.#server.listen(0, "127.0.0.1");
    await once(proxy.#server, "listening");
    return proxy;
  }

  private constructor(to: string | undefined) {
    this.#isDead = to === undefined;
    this.#server = createServer((client) => this.#join(client, to));
  }

  get address(): string {
    const address = this.#server.address();
    if (address === null || typeof address === "string") throw new Error("expected a TCP address");
    return `127.0.0.1:${address.port}`;
  }

  /** Silently drops all data from now on. */
  dropTraffic(): void {
    this.#isDead = true;
  }

  async close(): Promise<void> {
    const closed = once(this.#server, "close");
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  #join(client: Socket, to: string | undefined): void {
    this.#track(client);
    if (this.#isDead || to === undefined) {
      client.resume();
      return;
    }
    this.passed += 1;
    const [host, port] = to.split(":");
    const upstream = this.#track(connect(Number(port), host));
    for (const [one, other] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      one.on("data", (bytes) => !this.#isDead && other.write(bytes));
      one.on("close", () => !this.#isDead && other.destroy());
    }
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket);
    socket.on("close", () => this.#sockets.delete(socket));
    socket.on("error", () => undefined); // The test itself may reset the connection.
    return socket;
  }
}
