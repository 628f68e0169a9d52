import { once } from "node:events";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import tls, { type TLSSocket } from "node:tls";
import * as grpc from "@grpc/grpc-js";
import { getErrorMessage } from "../../../base/error.ts";
import { enableWindowScaling } from "../../../base/io/http2-window.ts";
import { joinHostPort, splitHostPort } from "../../../model/network/host-port.ts";
import type { Role } from "../../../model/node/node.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { limits } from "../../../model/shared/limit.ts";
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
const listenRetryMs = 1_000;
/** A socket that listens on "::" also accepts IPv4, and loopback has this address even on an IPv6-only host. */
const loopbackHost = "127.0.0.1";

/** The handlers for connections that do not carry gRPC. */
type SocketHandlers = Partial<Record<"onApiRelay" | "onChannel" | "onLeaderRelay", (socket: TLSSocket) => void>>;

interface ListenOptions extends SocketHandlers {
  /** A hook for setting socket options that Node.js does not expose. */
  readonly onListening?: ((server: tls.Server) => void) | undefined;
  /** Whether to start although the host lacks the listen address, and to listen there once the address appears. */
  readonly waitsForAddress?: boolean | undefined;
}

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
  /** Accepts this node's own connections if the listen address does not include loopback. */
  readonly #loopback = createTcpServer((socket) => this.#server.emit("connection", socket));
  #localAddress = "";
  #retryTimer: NodeJS.Timeout | undefined;

  /** Throws SkeinError UNKNOWN if it cannot listen on the address. */
  static async open(
    address: string,
    trust: Trust,
    createServer: (kind: CallerKind) => grpc.Server,
    options: ListenOptions = {},
  ): Promise<ManagerListener> {
    enableWindowScaling();
    const servers = {
      manager: createServer("manager"),
      worker: createServer("worker"),
      anonymous: createServer("anonymous"),
    };
    const listener = new ManagerListener(trust, servers, options);
    try {
      await listener.#listen(address, options);
      return listener;
    } catch (error) {
      listener.close();
      throw new SkeinError("UNKNOWN", { reason: `failed to listen on ${address}: ${getErrorMessage(error)}` }, error);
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

  /** The loopback address at which this node reaches the listener. */
  get localAddress(): string {
    return this.#localAddress;
  }

  async #listen(address: string, { onListening, waitsForAddress }: ListenOptions): Promise<void> {
    const { host, port = 0 } = splitHostPort(address);
    const server = this.#server;
    try {
      await once(server.listen({ host, port }), "listening");
      onListening?.(server);
    } catch (error) {
      const isAddressMissing = error instanceof Error && "code" in error && error.code === "EADDRNOTAVAIL";
      if (!isAddressMissing || waitsForAddress !== true) throw error;
      // Further failures are not logged, because the node reports its missing address.
      const retry = (): void => {
        if (!server.listening) this.#retryTimer = setTimeout(() => server.listen({ host, port }), listenRetryMs);
      };
      server.on("error", retry).once("listening", () => onListening?.(server));
      retry();
    }
    const includesLoopback = ["0.0.0.0", "::", loopbackHost].includes(host);
    if (!includesLoopback) await once(this.#loopback.listen({ host: loopbackHost, port: 0 }), "listening");
    const bound = (includesLoopback ? server : this.#loopback).address() as AddressInfo; // The cast is safe for a TCP server.
    this.#localAddress = joinHostPort(loopbackHost, bound.port);
  }

  close(): void {
    clearTimeout(this.#retryTimer);
    this.#server.removeAllListeners("error").on("error", () => undefined); // A pending attempt to listen must not start another.
    this.#loopback.close();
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
