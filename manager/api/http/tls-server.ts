import type { ServerOptions } from "node:http";
import { createServer, type Server } from "node:https";
import type { Socket } from "node:net";
import { Duplex, pipeline } from "node:stream";

/** PEM. The certificate is followed by those that lead to a root which clients trust. */
export interface ServerCertificate {
  readonly cert: string;
  readonly key: string;
}

/** The certificate for a connection that begins now, or a stream to another server that completes the handshake instead. */
export type CertificateSource = () => Promise<ServerCertificate | Duplex>;

const handshakeMs = 30_000;

/**
 * An HTTPS server whose certificate may change while connections are open. Clients may show a certificate, which nobody has checked yet: with
 * a list of CAs the server would name them, and Go's clients then keep certificates of others to themselves.
 */
export function createTlsServer(options: ServerOptions, certificate: CertificateSource): Server {
  const server = createServer({
    ...options,
    requestCert: true,
    rejectUnauthorized: false,
    allowHalfOpen: true,
    minVersion: "TLSv1.2",
    handshakeTimeout: handshakeMs,
  });
  const begin = server.listeners("connection");
  server.removeAllListeners("connection");
  let current: ServerCertificate | undefined;
  server.on("connection", (socket: Socket) => {
    const ignore = (): void => undefined; // The client has left, and the socket closes by itself.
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
        for (const listener of begin) Reflect.apply(listener, server, [socket]);
      },
      () => socket.destroy(),
    );
  });
  return server;
}
