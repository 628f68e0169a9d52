import type { ServerOptions } from "node:http";
import { createServer, type Server } from "node:https";
import type { Socket } from "node:net";
import { Duplex, pipeline } from "node:stream";

/** A certificate and key in PEM. `cert` includes the chain up to a root CA that clients trust. */
export interface ServerCertificate {
  readonly cert: string;
  readonly key: string;
}

/**
 * Returns the certificate for a new connection. It may instead return a stream to another server, which then performs
 * the TLS handshake.
 */
export type CertificateSource = () => Promise<ServerCertificate | Duplex>;

const handshakeTimeoutMs = 30_000;

/**
 * Creates an HTTPS server whose certificate can change at run time. The server requests client certificates but does
 * not verify them. Verification would need a CA list, and the server would advertise that list to clients. Go clients
 * do not send their certificate if its CA is missing from the advertised list.
 */
export function createTlsServer(options: ServerOptions, certificate: CertificateSource): Server {
  const server = createServer({
    ...options,
    requestCert: true,
    rejectUnauthorized: false,
    allowHalfOpen: true,
    minVersion: "TLSv1.2",
    handshakeTimeout: handshakeTimeoutMs,
  });
  const connectionListeners = server.listeners("connection");
  server.removeAllListeners("connection");
  let current: ServerCertificate | undefined;
  server.on("connection", (socket: Socket) => {
    const ignore = (): void => undefined; // Ignores socket errors. Such an error means that the client disconnected, and the socket closes automatically.
    socket.on("error", ignore);
    certificate().then(
      (newest) => {
        if (newest instanceof Duplex) {
          pipeline(socket, newest, socket, ignore);
          return;
        }
        socket.off("error", ignore);
        if (socket.destroyed) return;
        if (newest !== current) server.setSecureContext({ ...newest, minVersion: "TLSv1.2" });
        current = newest;
        for (const listener of connectionListeners) Reflect.apply(listener, server, [socket]);
      },
      () => socket.destroy(),
    );
  });
  return server;
}
