import tls, { type TLSSocket } from "node:tls";
import * as grpc from "@grpc/grpc-js";
import { SkeinError } from "../../../base/error.ts";
import { enableWindowScaling } from "../../../base/io/http2-window.ts";
import { limits } from "../../../base/limit.ts";
import type { Role } from "../../../model/node/node.ts";
import { relayServerName } from "../../../proto/leader-relay.ts";
import { parseWorkerIdentity } from "../../ca/identity.ts";
import { apiRelayProtocol, maxApiRelays } from "./api-relay.ts";
import { channelProtocol } from "./channel-socket.ts";
import { type Credentials, type Trust, tlsVersion } from "./trust.ts";

/**
 * The role in the caller's certificate, or "anonymous" if the caller has no certificate signed by the swarm's root CA.
 */
export type CallerKind = Role | "anonymous";

/**
 * The gRPC settings for each kind of caller. Only managers may send large messages, because only managers send Raft
 * entries and snapshots. An anonymous caller only requests a certificate, so its connection is closed after a short
 * time.
 */
export const serverOptions = {
  manager: {},
  worker: { "grpc.max_receive_message_length": limits.workerMessageBytesMax },
  anonymous: {
    "grpc.max_receive_message_length": limits.anonymousMessageBytesMax,
    "grpc.max_concurrent_streams": 4,
    "grpc.max_connection_idle_ms": 10_000,
    "grpc.max_connection_age_ms": 60_000,
    "grpc.max_connection_age_grace_ms": 5_000,
  },
} as const satisfies Record<CallerKind, grpc.ServerOptions>;

const handshakeTimeoutMs = 30_000;
const maxLeaderRelays = 1_024;

/** The handlers for connections that do not carry gRPC. */
type SocketHandlers = Partial<Record<"onApiRelay" | "onChannel" | "onLeaderRelay", (socket: TLSSocket) => void>>;

/**
 * Listens on the port where managers serve other nodes. gRPC has a single message size limit per server, so each kind
 * of caller gets a separate server. Anonymous callers are limited to small messages and few connections.
 */
export class ManagerListener {
  readonly #server: tls.Server;
  readonly #servers: Readonly<Record<CallerKind, grpc.Server>>;
  readonly #stopUpdates: () => void;
  readonly #anonymousSockets = new Set<TLSSocket>();
  /**
   * The relayed API connections. They have a separate limit, so that a worker's API clients cannot use up the
   * connections that joining nodes need.
   */
  readonly #relays = new Set<TLSSocket>();
  readonly #leaderRelays = new Set<TLSSocket>();

  /** Throws SkeinError UNKNOWN if it cannot listen on the address. */
  static async open(
    address: string,
    trust: Trust,
    createServer: (kind: CallerKind) => grpc.Server,
    handlers: SocketHandlers = {},
  ): Promise<ManagerListener> {
    enableWindowScaling();
    const servers = {
      manager: createServer("manager"),
      worker: createServer("worker"),
      anonymous: createServer("anonymous"),
    };
    const listener = new ManagerListener(trust, servers, handlers);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const at = address.lastIndexOf(":");
    const [host, port] = [address.slice(0, at).replace(/^\[|\]$/g, ""), Number(address.slice(at + 1))];
    listener.#server.once("error", reject);
    listener.#server.listen({ host, port }, resolve);
    try {
      await promise;
      return listener;
    } catch (error) {
      listener.close();
      const cause = error instanceof Error ? error.message : String(error);
      throw new SkeinError("UNKNOWN", { reason: `failed to listen on ${address}: ${cause}` }, error);
    }
  }

  private constructor(
    trust: Trust,
    servers: Readonly<Record<CallerKind, grpc.Server>>,
    { onApiRelay = refuse, onChannel = refuse, onLeaderRelay = refuse }: SocketHandlers,
  ) {
    this.#servers = servers;
    const { manager, worker, anonymous } = servers;
    const injectors = {
      manager: createInjector(manager),
      worker: createInjector(worker),
      anonymous: createInjector(anonymous),
    };
    this.#server = tls.createServer({
      ...toTlsContext(trust.credentials),
      ALPNProtocols: ["h2", apiRelayProtocol, channelProtocol],
      requestCert: true,
      // Accept clients without a certificate, because a joining node does not have one yet.
      rejectUnauthorized: false,
      handshakeTimeout: handshakeTimeoutMs,
    });
    this.#stopUpdates = trust.onRenewed((credentials) => this.#server.setSecureContext(toTlsContext(credentials)));
    this.#server.on("secureConnection", (socket) => {
      socket.on("error", () => undefined); // Ignore socket errors. They mean that the caller disconnected, and each affected call reports its own error.
      if (socket.alpnProtocol === apiRelayProtocol) {
        if (admitSocket(socket, this.#relays, maxApiRelays)) onApiRelay(socket);
        return;
      }
      if (socket.servername === relayServerName) {
        if (admitSocket(socket, this.#leaderRelays, maxLeaderRelays)) onLeaderRelay(socket);
        return;
      }
      const kind = getCallerKind(socket);
      if (kind === "anonymous" && !admitSocket(socket, this.#anonymousSockets, limits.anonymousConnectionsMax)) return;
      if (kind === "manager") cachePeerCertificate(socket);
      if (socket.alpnProtocol === channelProtocol) onChannel(socket);
      else injectors[kind].injectConnection(socket);
    });
  }

  get server(): tls.Server {
    return this.#server;
  }

  close(): void {
    this.#stopUpdates();
    this.#server.close();
    for (const server of Object.values(this.#servers)) server.forceShutdown();
    for (const socket of [...this.#anonymousSockets, ...this.#relays, ...this.#leaderRelays]) socket.destroy();
  }
}

function refuse(socket: TLSSocket): void {
  socket.destroy();
}

/** Adds the socket to `open`, or closes it if the limit is reached. */
function admitSocket(socket: TLSSocket, open: Set<TLSSocket>, max: number): boolean {
  if (open.size >= max) {
    socket.destroy();
    return false;
  }
  open.add(socket);
  socket.on("close", () => open.delete(socket));
  return true;
}

/**
 * grpc-js decodes the peer's certificate again for each authorization check, which is a fifth of the cost of a
 * follower's call. TLS 1.3 has no renegotiation, so the certificate of a connection never changes.
 */
function cachePeerCertificate(socket: TLSSocket): void {
  const certificate = socket.getPeerCertificate();
  Object.assign(socket, { getPeerCertificate: () => certificate });
}

function getCallerKind(socket: TLSSocket): CallerKind {
  const role = socket.authorized ? parseWorkerIdentity(socket.getPeerCertificate().subject)?.role : undefined;
  return role === "locked" ? "worker" : (role ?? "anonymous");
}

/** Returns an injector for connections on which TLS is already established. gRPC reads the peer's certificate from the socket. */
function createInjector(server: grpc.Server): grpc.ConnectionInjector {
  return server.createConnectionInjector(grpc.ServerCredentials.createInsecure());
}

function toTlsContext({ certificate, key, root }: Credentials): tls.SecureContextOptions {
  return { cert: certificate, key, ca: root, minVersion: tlsVersion };
}
