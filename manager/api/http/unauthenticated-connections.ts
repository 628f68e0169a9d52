import type { Server } from "node:http";
import { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { limits } from "../../../model/shared/limit.ts";

/**
 * Tracks a server's unauthenticated connections. If there are too many, the oldest connection is closed, so that idle
 * connections cannot lock out other clients.
 */
export class UnauthenticatedConnections {
  /**
   * The key is the client's address and port. The socket object cannot be the key, because with TLS a request's socket
   * is a different object from the TCP socket.
   */
  readonly #sockets = new Map<string, Socket>();

  constructor(server: Server) {
    server.prependListener("connection", (socket: Socket) => this.#add(socket));
  }

  /** Stops tracking a connection after its caller is authenticated. */
  markAuthenticated(socket: Socket): void {
    this.#sockets.delete(getPeerKey(socket));
  }

  /** Returns the TCP socket underneath a TLS socket. */
  getTcpSocket(socket: Duplex): Socket | undefined {
    return socket instanceof Socket ? this.#sockets.get(getPeerKey(socket)) : undefined;
  }

  /**
   * Closes all tracked connections. The HTTP server does not track connections that have not finished the TLS
   * handshake.
   */
  close(): void {
    for (const socket of this.#sockets.values()) socket.destroy();
  }

  #add(socket: Socket): void {
    const name = getPeerKey(socket);
    const [[oldest, oldestSocket] = []] = this.#sockets;
    if (this.#sockets.size >= limits.anonymousConnectionsMax && oldest !== undefined) {
      this.#sockets.delete(oldest);
      oldestSocket?.destroy();
    }
    this.#sockets.set(name, socket);
    socket.once("close", () => {
      if (this.#sockets.get(name) === socket) this.#sockets.delete(name);
    });
  }
}

function getPeerKey({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
