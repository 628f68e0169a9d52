import { randomInt } from "node:crypto";
import { createSocket, type RemoteInfo, type Socket as UdpSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { crc32 } from "node:zlib";
import { assertPresent } from "../../base/assert.ts";
import { parseAddress } from "../../base/ip/ipv4.ts";
import type { RelayedPort } from "../relayed-ports.ts";
import { ownerOf } from "../share.ts";
import { allOf } from "./parallel.ts";

type Backend = RelayedPort["backends"][number];

interface Listener {
  port: RelayedPort;
  close(): void;
}

interface Conversation {
  readonly listener: Listener;
  readonly backend: Backend;
  readonly socket: UdpSocket;
  readonly timer: NodeJS.Timeout;
}

/** Matches the conntrack timeout for UDP flows. */
const silenceMs = 120_000;
/** TCP keepalives free the slots of clients that have disappeared. */
const tcpOptions = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 } as const;

/** Proxies TCP connections and UDP flows from IPv6 clients to tasks over IPv4. */
export class Relay {
  readonly #clientsMax: number;
  readonly #listeners = new Map<string, Listener>();
  readonly #connections = new Set<Socket>();
  /** Ordered from least to most recently used. */
  readonly #conversations = new Map<string, Conversation>();

  /** `clientsMax` is a per-protocol limit, so that clients cannot exhaust skeind's file descriptors and memory. */
  constructor(clientsMax = 2_048) {
    this.#clientsMax = clientsMax;
  }

  /**
   * Listens on exactly these ports. Existing TCP connections are kept. If a port is in use, opens all other ports and
   * then throws.
   */
  async set(ports: readonly RelayedPort[]): Promise<void> {
    const wanted = new Map(ports.map((port) => [keyOf(port), port]));
    this.#keepOnly(wanted);
    const added = [...wanted].filter(([key]) => !this.#listeners.has(key));
    await allOf(
      added.map(async ([key, port]) => {
        this.#listeners.set(key, await (port.protocol === "udp" ? this.#listenUdp(port) : this.#listenTcp(port)));
      }),
    );
  }

  close(): void {
    this.#keepOnly(new Map());
    for (const client of this.#connections) abort(client);
  }

  #keepOnly(wanted: ReadonlyMap<string, RelayedPort>): void {
    for (const [key, listener] of this.#listeners) {
      listener.port = wanted.get(key) ?? { ...listener.port, backends: [] };
      if (wanted.has(key)) continue;
      listener.close();
      this.#listeners.delete(key);
    }
    for (const [key, { listener, backend }] of this.#conversations)
      if (!listener.port.backends.some((one) => isSame(one, backend))) this.#end(key);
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
    if (this.#connections.size >= this.#clientsMax) {
      abort(client);
      return;
    }
    const backend = choose(port, client.remoteAddress ?? "");
    const task = connect({ ...tcpOptions, host: backend.address, port: backend.port });
    this.#connections.add(client);
    task.on("error", () => abort(client));
    client.on("close", () => {
      this.#connections.delete(client);
      // After a graceful close, the task still receives any buffered data.
      if (!(client.readableEnded && task.readableEnded)) abort(task);
    });
    client.pipe(task).pipe(client);
  }

  async #listenUdp(port: RelayedPort): Promise<Listener> {
    const outer = createSocket("udp6");
    const listener: Listener = { port, close: () => void outer.close() };
    outer.on("error", () => {}); // An error only means that one packet was lost.
    outer.on("message", (data, client) => {
      if (client.port === 0) return; // Replies cannot be sent to port 0.
      const { socket, backend } = this.#conversation(listener, outer, client);
      socket.send(data, backend.port, backend.address);
    });
    await once(outer.bind(port.publishedPort, port.address), "listening").catch((error: unknown) => {
      outer.close();
      throw error;
    });
    return listener;
  }

  #conversation(listener: Listener, outer: UdpSocket, client: RemoteInfo): Conversation {
    const key = `${keyOf(listener.port)} ${client.address} ${client.port}`;
    const known = this.#conversations.get(key);
    if (known !== undefined) {
      known.timer.refresh();
      this.#conversations.delete(key);
      this.#conversations.set(key, known);
      return known;
    }
    const [oldest = ""] = this.#conversations.keys();
    if (this.#conversations.size >= this.#clientsMax) this.#end(oldest);
    const backend = choose(listener.port, client.address);
    const timer = setTimeout(() => this.#end(key), silenceMs);
    const socket = createSocket("udp4", (data, sender) => {
      if (!isSame(sender, backend)) return;
      timer.refresh();
      outer.send(data, client.port, client.address);
    });
    socket.on("error", () => this.#end(key));
    const conversation = { listener, backend, socket, timer };
    this.#conversations.set(key, conversation);
    return conversation;
  }

  #end(key: string): void {
    const conversation = this.#conversations.get(key);
    this.#conversations.delete(key);
    clearTimeout(conversation?.timer);
    conversation?.socket.close();
  }
}

/**
 * Resets the connection so that the peer does not mistake truncated data for a complete stream. Only a writable
 * connection can send a reset.
 */
function abort(socket: Socket): void {
  if (socket.connecting || !socket.writable) socket.destroy();
  else socket.resetAndDestroy();
}

function choose({ backends, isSticky }: RelayedPort, client: string): Backend {
  const index = isSticky
    ? ownerOf(
        crc32(client),
        backends.map(({ address }) => parseAddress(address)),
      )
    : randomInt(backends.length);
  return assertPresent(backends[index], "a backend for the relayed port");
}

function isSame(left: Pick<Backend, "address" | "port">, right: Backend): boolean {
  return left.address === right.address && left.port === right.port;
}

function keyOf({ protocol, address, publishedPort }: RelayedPort): string {
  return `${protocol} ${address} ${publishedPort}`;
}
