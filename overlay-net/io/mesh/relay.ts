import { randomInt } from "node:crypto";
import { createSocket, type RemoteInfo, type Socket as UdpSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { crc32 } from "node:zlib";
import { assertPresent } from "../../../base/assert.ts";
import { awaitAll } from "../../../base/io/parallel.ts";
import { parseAddress } from "../../../model/shared/ipv4.ts";
import type { RelayedPort } from "../../mesh/relayed-ports.ts";
import { pickBackend } from "../../nft/rendezvous-hash.ts";

type Backend = RelayedPort["backends"][number];

interface Listener {
  port: RelayedPort;
  close(): void;
}

interface UdpSession {
  readonly listener: Listener;
  readonly backend: Backend;
  readonly socket: UdpSocket;
  readonly timer: NodeJS.Timeout;
}

/** Matches the conntrack timeout for UDP flows. */
const udpIdleTimeoutMs = 120_000;
/**
 * Use TCP keepalives to close the connections of clients that have disappeared. Otherwise those connections would keep
 * counting towards the client limit.
 */
const tcpOptions = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 } as const;

/** Proxies TCP connections and UDP flows from IPv6 clients to tasks over IPv4. */
export class Relay {
  readonly #maxClients: number;
  readonly #listeners = new Map<string, Listener>();
  readonly #connections = new Map<Socket, { readonly port: RelayedPort; readonly backend: Backend }>();
  /** Ordered from least to most recently used. */
  readonly #udpSessions = new Map<string, UdpSession>();

  /**
   * `clientsMax` limits the number of clients per protocol, so that clients cannot exhaust skeind's file descriptors
   * and memory.
   */
  constructor(clientsMax = 2_048) {
    this.#maxClients = clientsMax;
  }

  /**
   * Opens and closes listeners so that the relay listens on exactly these ports. Existing TCP connections are kept,
   * except those to a former primary. If a port is already in use, the method opens the remaining ports and then throws.
   */
  async set(ports: readonly RelayedPort[]): Promise<void> {
    const desired = new Map(ports.map((port) => [getListenerKey(port), port]));
    this.#closeUnwantedListeners(desired);
    for (const [client, { port, backend }] of this.#connections) {
      if (port.secondaries === undefined) continue;
      const backends = desired.get(getListenerKey(port))?.backends ?? [];
      if (!backends.some((candidate) => isSame(candidate, backend))) resetConnection(client);
    }
    const added = [...desired].filter(([key]) => !this.#listeners.has(key));
    await awaitAll(
      added.map(async ([key, port]) => {
        this.#listeners.set(key, await (port.protocol === "udp" ? this.#listenUdp(port) : this.#listenTcp(port)));
      }),
    );
  }

  close(): void {
    this.#closeUnwantedListeners(new Map());
    for (const client of this.#connections.keys()) resetConnection(client);
  }

  #closeUnwantedListeners(desired: ReadonlyMap<string, RelayedPort>): void {
    for (const [key, listener] of this.#listeners) {
      listener.port = desired.get(key) ?? { ...listener.port, backends: [] };
      if (desired.has(key)) continue;
      listener.close();
      this.#listeners.delete(key);
    }
    for (const [key, { listener, backend }] of this.#udpSessions)
      if (!listener.port.backends.some((candidate) => isSame(candidate, backend))) this.#closeUdpSession(key);
  }

  async #listenTcp(port: RelayedPort): Promise<Listener> {
    const server = createServer(tcpOptions, (client) => this.#connect(client, listener.port));
    const listener: Listener = { port, close: () => void server.close() };
    await once(server.listen(port.publishedPort, port.address), "listening");
    server.on("error", () => {}); // Ignores a failure to accept one client.
    return listener;
  }

  #connect(client: Socket, port: RelayedPort): void {
    client.on("error", () => {}); // Cleanup happens in the "close" handler.
    if (this.#connections.size >= this.#maxClients) {
      resetConnection(client);
      return;
    }
    const backend = chooseBackend(port, client.remoteAddress ?? "");
    const task = connect({ ...tcpOptions, host: backend.address, port: backend.port });
    this.#connections.set(client, { port, backend });
    task.on("error", () => resetConnection(client));
    client.on("close", () => {
      this.#connections.delete(client);
      // After a graceful close, the task still receives any buffered data.
      if (!(client.readableEnded && task.readableEnded)) resetConnection(task);
    });
    client.pipe(task).pipe(client);
  }

  async #listenUdp(port: RelayedPort): Promise<Listener> {
    const clientSocket = createSocket("udp6");
    const listener: Listener = { port, close: () => void clientSocket.close() };
    clientSocket.on("error", () => {}); // Errors are ignored, because an error only means that one packet was lost.
    clientSocket.on("message", (data, client) => {
      if (client.port === 0) return; // Replies cannot be sent to port 0.
      const { socket, backend } = this.#getUdpSession(listener, clientSocket, client);
      socket.send(data, backend.port, backend.address);
    });
    await once(clientSocket.bind(port.publishedPort, port.address), "listening").catch((error: unknown) => {
      clientSocket.close();
      throw error;
    });
    return listener;
  }

  #getUdpSession(listener: Listener, clientSocket: UdpSocket, client: RemoteInfo): UdpSession {
    const key = `${getListenerKey(listener.port)} ${client.address} ${client.port}`;
    const existingSession = this.#udpSessions.get(key);
    if (existingSession !== undefined) {
      existingSession.timer.refresh();
      this.#udpSessions.delete(key);
      this.#udpSessions.set(key, existingSession);
      return existingSession;
    }
    const [oldest = ""] = this.#udpSessions.keys();
    if (this.#udpSessions.size >= this.#maxClients) this.#closeUdpSession(oldest);
    const backend = chooseBackend(listener.port, client.address);
    const timer = setTimeout(() => this.#closeUdpSession(key), udpIdleTimeoutMs);
    const socket = createSocket("udp4", (data, sender) => {
      if (!isSame(sender, backend)) return;
      timer.refresh();
      clientSocket.send(data, client.port, client.address);
    });
    socket.on("error", () => this.#closeUdpSession(key));
    const session = { listener, backend, socket, timer };
    this.#udpSessions.set(key, session);
    return session;
  }

  #closeUdpSession(key: string): void {
    const session = this.#udpSessions.get(key);
    this.#udpSessions.delete(key);
    clearTimeout(session?.timer);
    session?.socket.close();
  }
}

/**
 * Resets the connection, so that the peer does not mistake truncated data for a complete stream. A reset can be sent
 * only while the connection is writable.
 */
function resetConnection(socket: Socket): void {
  if (socket.connecting || !socket.writable) socket.destroy();
  else socket.resetAndDestroy();
}

function chooseBackend({ backends, isSticky }: RelayedPort, client: string): Backend {
  const index = isSticky
    ? pickBackend(
        crc32(client),
        backends.map(({ address }) => parseAddress(address)),
      )
    : randomInt(backends.length);
  return assertPresent(backends[index], "a backend for the relayed port");
}

function isSame(left: Pick<Backend, "address" | "port">, right: Backend): boolean {
  return left.address === right.address && left.port === right.port;
}

function getListenerKey({ protocol, address, publishedPort }: RelayedPort): string {
  return `${protocol} ${address} ${publishedPort}`;
}
