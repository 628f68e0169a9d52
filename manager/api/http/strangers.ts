import type { Server } from "node:http";
import { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { limits } from "../../../base/limit.ts";

/**
 * Tracks a server's unauthenticated connections. When there are too many, the oldest is closed, so that idle
 * connections cannot lock out other clients.
 */
export class Strangers {
  /**
   * Keyed by the client's address and port, because with TLS the request's socket is a different object from the TCP
   * socket.
   */
  readonly #sockets = new Map<string, Socket>();

  constructor(server: Server) {
    server.prependListener("connection", (socket: Socket) => this.#add(socket));
  }

  /** Stops tracking a connection after its caller is authenticated. */
  forget(socket: Socket): void {
    this.#sockets.delete(nameOf(socket));
  }

  /** Returns the TCP socket underneath a TLS socket. */
  connectionOf(socket: Duplex): Socket | undefined {
    return socket instanceof Socket ? this.#sockets.get(nameOf(socket)) : undefined;
  }

  /**
   * Closes all tracked connections. The HTTP server does not track connections that have not finished the TLS
   * handshake.
   */
  close(): void {
    for (const socket of this.#sockets.values()) socket.destroy();
  }

  #add(socket: Socket): void {
    const name = nameOf(socket);
    const [[oldest, other] = []] = this.#sockets;
    if (this.#sockets.size >= limits.anonymousConnectionsMax && oldest !== undefined) {
      this.#sockets.delete(oldest);
      other?.destroy();
    }
    this.#sockets.set(name, socket);
    socket.once("close", () => {
      if (this.#sockets.get(name) === socket) this.#sockets.delete(name);
    });
  }
}

function nameOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
